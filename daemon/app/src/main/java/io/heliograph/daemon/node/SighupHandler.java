package io.heliograph.daemon.node;

import java.lang.reflect.Proxy;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a task on SIGHUP. Java has no supported API for signals: without {@code sun.misc.Signal}, SIGHUP ends the
 * process.
 *
 * <p>Threads: any.
 */
public final class SighupHandler {

    private static final Logger LOG = LoggerFactory.getLogger(SighupHandler.class);

    /** Holds at most one pending signal; further signals are coalesced until the task starts. */
    private final BlockingQueue<String> waiting = new ArrayBlockingQueue<>(1);

    /** Registers the handler: SIGHUP no longer ends the process. */
    public static SighupHandler listen() {
        SighupHandler sighup = new SighupHandler();
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            Object proxy = Proxy.newProxyInstance(
                    SighupHandler.class.getClassLoader(), new Class<?>[] {handler}, (self, method, arguments) -> {
                        if (method.getName().equals("handle")) {
                            sighup.signalled();
                        }
                        return null;
                    });
            Object before = signal.getMethod("handle", signal, handler)
                    .invoke(null, signal.getConstructor(String.class).newInstance("HUP"), proxy);
            if (handler.getField("SIG_IGN").get(null).equals(before)) {
                // Java keeps ignoring a signal that was ignored when it started, without an error
                LOG.warn("SIGHUP is ignored because the process was started that way, for example by nohup;"
                        + " use POST /v1/reload to reload the configuration");
            }
        } catch (ReflectiveOperationException | IllegalArgumentException e) {
            LOG.warn("SIGHUP cannot reload the configuration with this Java: {}", e.toString());
        }
        return sighup;
    }

    /**
     * @param task runs on a thread of its own after each signal, and for signals before this call
     */
    public void attach(Runnable task) {
        Thread thread = new Thread(() -> run(task), "sighup");
        thread.setDaemon(true);
        thread.start();
    }

    private void run(Runnable task) {
        while (true) {
            try {
                waiting.take();
                task.run();
            } catch (InterruptedException e) {
                return;
            } catch (RuntimeException e) {
                LOG.error("SIGHUP: reload failed because of an internal error", e);
            }
        }
    }

    void signalled() {
        waiting.offer("HUP");
    }
}
