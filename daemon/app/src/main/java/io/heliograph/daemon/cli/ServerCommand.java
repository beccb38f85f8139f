package io.heliograph.daemon.cli;

import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.log.LogOutput;
import io.heliograph.daemon.Daemon;
import io.heliograph.daemon.cli.terminal.ExitCodes;
import io.heliograph.daemon.node.StartupException;
import io.heliograph.daemon.node.Systemd;
import java.security.Security;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.slf4j.bridge.SLF4JBridgeHandler;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code heliograph server}. */
@Command(
        name = "server",
        description = "Run a Heliograph node in the foreground.",
        footer = "heliograph server --config /etc/heliograph/heliograph.yaml")
final class ServerCommand implements Callable<Integer> {

    @Mixin
    ConfigOption config = new ConfigOption();

    @Override
    public Integer call() throws ConfigurationException, StartupException, InterruptedException {
        Configuration configuration = config.loadAsOwner();
        // close idle connections before the other node does, after 30 s: a write on a closing connection could get lost
        System.setProperty("jdk.httpclient.keepalive.timeout", "15");
        // after a failover, the DNS name of a master can resolve to another address
        Security.setProperty("networkaddress.cache.ttl", "1");
        Security.setProperty("networkaddress.cache.negative.ttl", "0");
        SLF4JBridgeHandler.removeHandlersForRootLogger();
        SLF4JBridgeHandler.install();
        LogOutput output = LogOutput.ofProcess();
        output.replaceConsole();
        Daemon daemon;
        try {
            daemon = Daemon.start(configuration, config.file, config::load);
        } finally {
            output.flush();
        }
        Systemd.ready();
        CountDownLatch stopped = new CountDownLatch(1);
        Runtime.getRuntime()
                .addShutdownHook(new Thread(
                        () -> {
                            daemon.close();
                            output.flush();
                            stopped.countDown();
                        },
                        "shutdown"));
        stopped.await();
        return ExitCodes.DONE;
    }
}
