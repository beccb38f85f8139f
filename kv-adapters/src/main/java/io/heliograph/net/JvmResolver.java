package io.heliograph.net;

import com.google.common.base.Throwables;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The resolver behind {@link InetAddress} and its cache. Replacing it reaches every library, and leaves them the host
 * name for TLS. Nothing else does: the JDBC drivers and Java's HTTP client accept no resolver.
 *
 * <p>Java 17 lacks {@code InetAddressResolverProvider} (JEP 418), so this class sets a private field, and needs
 * {@code --add-opens java.base/java.net=ALL-UNNAMED}.
 *
 * <p>Threads: any.
 */
public final class JvmResolver implements NameLookup.Resolver {

    private static final boolean IS_JAVA_17 = Runtime.version().feature() == 17;

    private final Field field;
    private final Object original;
    private final Method lookUp;

    /** From Java 18 on, the address families and their order. */
    private final @Nullable Object policy;

    /**
     * Finds the current resolver, and changes nothing.
     *
     * @throws ReflectiveOperationException if this Java has other fields
     * @throws java.lang.reflect.InaccessibleObjectException without {@code --add-opens}
     */
    public JvmResolver() throws ReflectiveOperationException {
        if (IS_JAVA_17) {
            field = field("nameService");
            original = field.get(null);
            lookUp = field.getType().getMethod("lookupAllHostAddr", String.class);
            lookUp.setAccessible(true);
            policy = null;
        } else {
            field = field("resolver");
            Method load = InetAddress.class.getDeclaredMethod("resolver");
            load.setAccessible(true);
            original = load.invoke(null);
            Field platformPolicy = field("PLATFORM_LOOKUP_POLICY");
            lookUp = field.getType().getMethod("lookupByName", String.class, platformPolicy.getType());
            policy = platformPolicy.get(null);
        }
    }

    private static Field field(String name) throws NoSuchFieldException {
        Field field = InetAddress.class.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    /** Asks the original resolver, without the JVM's cache. */
    @Override
    public InetAddress[] resolve(String host) throws UnknownHostException {
        try {
            return IS_JAVA_17
                    ? (InetAddress[]) lookUp.invoke(original, host)
                    : ((Stream<?>) lookUp.invoke(original, host, policy))
                            .map(InetAddress.class::cast)
                            .toArray(InetAddress[]::new);
        } catch (InvocationTargetException e) {
            Throwables.throwIfInstanceOf(e.getTargetException(), UnknownHostException.class);
            throw new IllegalStateException(e.getTargetException());
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /** From now on, this process resolves host names with {@code replacement}. Reverse lookups stay as they are. */
    public void replaceWith(NameLookup.Resolver replacement) throws IllegalAccessException {
        InvocationHandler handler = (proxy, method, arguments) -> {
            if (method.equals(lookUp)) {
                InetAddress[] found = replacement.resolve((String) arguments[0]);
                return IS_JAVA_17 ? found : Stream.of(found);
            }
            try {
                method.setAccessible(true);
                return method.invoke(original, arguments);
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            }
        };
        Class<?> type = field.getType();
        field.set(null, Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
