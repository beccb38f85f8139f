package io.heliograph.raft.atomix.simulation;

import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.commons.ClassRemapper;
import org.objectweb.asm.commons.SimpleRemapper;

/**
 * Reloads the classes of the nodes and the Raft library, with virtual threads, clock and random numbers in place of the
 * real ones. The library creates its own threads and reads the system clock, so this is the only way to control it.
 */
public final class VirtualLoader extends ClassLoader {

    private static final String HERE = "io/heliograph/raft/atomix/simulation/";
    private static final String TIME = HERE + "VirtualTime";

    private static final Map<String, String> TYPES = Map.of(
            "io/atomix/utils/concurrent/SingleThreadContext", HERE + "VirtualThread",
            "java/util/Random", HERE + "VirtualRandom",
            "java/security/SecureRandom", HERE + "VirtualRandom");

    static {
        registerAsParallelCapable();
    }

    public VirtualLoader() {
        super(VirtualLoader.class.getClassLoader());
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith("io.atomix.protocols.raft.") && !name.startsWith("io.heliograph.raft.")) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            return loaded == null ? define(name) : loaded;
        }
    }

    private Class<?> define(String name) throws ClassNotFoundException {
        try (InputStream in = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
            if (in == null) {
                throw new ClassNotFoundException(name);
            }
            byte[] bytes = in.readAllBytes();
            if (!name.replace('.', '/').startsWith(HERE)) {
                ClassWriter changed = new ClassWriter(0);
                new ClassReader(bytes)
                        .accept(
                                new ClassRemapper(new Redirection(changed), new SimpleRemapper(Opcodes.ASM9, TYPES)),
                                0);
                bytes = changed.toByteArray();
            }
            return defineClass(name, bytes, 0, bytes.length);
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
    }

    /** Redirects calls of the JDK to {@link VirtualTime}. */
    private static final class Redirection extends ClassVisitor {

        Redirection(ClassVisitor next) {
            super(Opcodes.ASM9, next);
        }

        @Override
        public MethodVisitor visitMethod(int access, String name, String type, String signature, String[] exceptions) {
            return new MethodVisitor(Opcodes.ASM9, super.visitMethod(access, name, type, signature, exceptions)) {
                @Override
                public void visitMethodInsn(int call, String owner, String method, String types, boolean isInterface) {
                    String called = owner + "." + method;
                    switch (called) {
                        case "java/lang/System.nanoTime", "java/lang/System.currentTimeMillis" ->
                            super.visitMethodInsn(Opcodes.INVOKESTATIC, TIME, method, types, false);
                        case "java/time/Instant.now" ->
                            super.visitMethodInsn(Opcodes.INVOKESTATIC, TIME, "instant", types, false);
                        case "java/util/concurrent/CompletableFuture.orTimeout",
                                "java/util/concurrent/CompletableFuture.completeOnTimeout" ->
                            super.visitMethodInsn(
                                    Opcodes.INVOKESTATIC, TIME, method, "(L" + owner + ";" + types.substring(1), false);
                        default -> super.visitMethodInsn(call, owner, method, types, isInterface);
                    }
                }
            };
        }
    }
}
