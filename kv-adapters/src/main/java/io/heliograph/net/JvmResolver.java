package io.heliograph.net;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolver.LookupPolicy;
import java.util.stream.Stream;

/**
 * The resolver behind {@link InetAddress} and its cache. Replacing it reaches every library, and leaves them the host
 * name for TLS. Nothing else does: the JDBC drivers and Java's HTTP client accept no resolver.
 *
 * <p>Java ignores an {@code InetAddressResolverProvider} if {@code jdk.net.hosts.file} is set. So this class sets a
 * private field, and needs {@code --add-opens java.base/java.net=ALL-UNNAMED}.
 *
 * <p>Threads: any.
 */
public final class JvmResolver implements NameLookup.Resolver {

    private final Field field;
    private final InetAddressResolver original;

    /** The address families and their order. */
    private final LookupPolicy policy;

    /**
     * Finds the current resolver, and changes nothing.
     *
     * @throws ReflectiveOperationException if this Java has other fields
     * @throws java.lang.reflect.InaccessibleObjectException without {@code --add-opens}
     */
    public JvmResolver() throws ReflectiveOperationException {
        field = field("resolver");
        Method load = InetAddress.class.getDeclaredMethod("resolver");
        load.setAccessible(true);
        original = (InetAddressResolver) load.invoke(null);
        policy = (LookupPolicy) field("PLATFORM_LOOKUP_POLICY").get(null);
    }

    private static Field field(String name) throws NoSuchFieldException {
        Field field = InetAddress.class.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    /** Asks the original resolver, without the JVM's cache. */
    @Override
    public InetAddress[] resolve(String host) throws UnknownHostException {
        return original.lookupByName(host, policy).toArray(InetAddress[]::new);
    }

    /** From now on, this process resolves host names with {@code replacement}. Reverse lookups stay as they are. */
    public void replaceWith(NameLookup.Resolver replacement) throws IllegalAccessException {
        field.set(null, new InetAddressResolver() {
            @Override
            public Stream<InetAddress> lookupByName(String host, LookupPolicy unused) throws UnknownHostException {
                return Stream.of(replacement.resolve(host));
            }

            @Override
            public String lookupByAddress(byte[] address) throws UnknownHostException {
                return original.lookupByAddress(address);
            }
        });
    }
}
