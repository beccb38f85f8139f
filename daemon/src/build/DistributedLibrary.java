import java.io.IOException;
import java.io.OutputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.jar.JarInputStream;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.regex.Pattern;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Opcodes;

/**
 * Copies libraries for the distribution, so that they load faster and take less space.
 *
 * <ul>
 *   <li>Classes of Java 5 get the format of Java 8, and signatures are removed. Java puts neither old nor signed
 *       classes into a class archive, and verifies them at each start.
 *   <li>Native code for other systems than Linux and macOS is left out: nodes do not run there.
 *   <li>Bouncy Castle's security provider is left out. Heliograph does not use it, but Netty instantiates it whenever
 *       it is on the class path, which loads 600 classes.
 * </ul>
 */
final class DistributedLibrary {

    private static final Pattern UNUSED = Pattern.compile(String.join(
            "|",
            "org/sqlite/native/(?!Linux|Mac).*\\.(so|dll|dylib)",
            "META-INF/[^/]+\\.(SF|RSA|DSA|EC)",
            "META-INF/services/java\\.security\\.Provider",
            ".*/BouncyCastleProvider\\.class"));

    private DistributedLibrary() {}

    /**
     * @param arguments the directory for the copies, then the jars
     */
    public static void main(String[] arguments) throws IOException {
        Path directory = Files.createDirectories(Path.of(arguments[0]));
        for (int i = 1; i < arguments.length; i++) {
            Path jar = Path.of(arguments[i]);
            copy(jar, directory.resolve(jar.getFileName()));
        }
    }

    private static void copy(Path jar, Path copy) throws IOException {
        try (URLClassLoader library = new URLClassLoader(new URL[] {jar.toUri().toURL()});
                JarInputStream in = new JarInputStream(Files.newInputStream(jar));
                OutputStream file = Files.newOutputStream(copy);
                JarOutputStream out = new JarOutputStream(file)) {
            JarEntry manifest = new JarEntry(JarFile.MANIFEST_NAME);
            // two builds make the same file
            manifest.setTimeLocal(LocalDateTime.of(1980, 2, 1, 0, 0));
            out.putNextEntry(manifest);
            Manifest withoutDigests = new Manifest();
            withoutDigests.getMainAttributes().putAll(in.getManifest().getMainAttributes());
            withoutDigests.write(out);
            for (JarEntry entry = in.getNextJarEntry(); entry != null; entry = in.getNextJarEntry()) {
                if (UNUSED.matcher(entry.getName()).matches()) {
                    continue;
                }
                JarEntry next = new JarEntry(entry.getName());
                next.setTime(entry.getTime());
                out.putNextEntry(next);
                byte[] content = in.readAllBytes();
                boolean isOld = entry.getName().endsWith(".class")
                        && new ClassReader(content).readUnsignedShort(6) < Opcodes.V1_6;
                out.write(isOld ? convert(content, library) : content);
            }
        }
    }

    private static byte[] convert(byte[] content, ClassLoader library) {
        ClassWriter converted = new ClassWriter(ClassWriter.COMPUTE_FRAMES) {
            @Override
            protected ClassLoader getClassLoader() {
                return library;
            }
        };
        ClassVisitor raise = new ClassVisitor(Opcodes.ASM9, converted) {
            @Override
            public void visit(
                    int version, int access, String name, String signature, String parent, String[] interfaces) {
                super.visit(Opcodes.V1_8, access, name, signature, parent, interfaces);
            }
        };
        new ClassReader(content).accept(raise, ClassReader.SKIP_FRAMES);
        return converted.toByteArray();
    }
}
