package io.heliograph.it.servers;

import com.github.dockerjava.api.DockerClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.AbstractWaitStrategy;
import org.testcontainers.containers.wait.strategy.WaitStrategy;
import org.testcontainers.utility.DockerImageName;
import org.testcontainers.utility.MountableFile;

/** A server in a container. It keeps its loopback port when it is restarted. */
final class ContainerHost implements ServerHost {
    private static final int CHECK_TIMEOUT_SECONDS = 20;

    /** {@link RealServer} waits until the server accepts writes. */
    private static final WaitStrategy NO_WAIT = new AbstractWaitStrategy() {
        @Override
        protected void waitUntilReady() {}
    };

    private static @Nullable Boolean engineRuns;

    private final GenericContainer<?> container;

    /**
     * Prepares a container. Skips or fails the test if no container engine is running.
     *
     * @param server the name for "skipped: needs …", and in {@code -Dheliograph.image.<server>}, which names another
     *     image
     */
    ContainerHost(String server, String image, int port, int containerPort, Map<String, String> environment) {
        this(server, image);
        container.withEnv(environment).withExposedPorts(containerPort);
        container.setPortBindings(List.of("127.0.0.1:" + port + ":" + containerPort));
    }

    private ContainerHost(String server, String image) {
        if (!engineRuns()) {
            throw ServerBinaries.missing(server);
        }
        container = new GenericContainer<>(
                        DockerImageName.parse(System.getProperty("heliograph.image." + server, image)))
                .waitingFor(NO_WAIT);
    }

    /**
     * Prepares a container in this machine's network, so that replicas reach their sources at the addresses that the
     * tests use.
     *
     * @param script for {@code sh}, instead of the image's entry point
     * @param options its arguments; the file that an {@code --option=FILE} names is copied into the container
     */
    static ContainerHost inHostNetwork(String server, String image, String script, List<String> options) {
        ContainerHost host = new ContainerHost(server, image);
        host.container
                .withNetworkMode("host")
                .withCreateContainerCmdModifier(create -> create.withEntrypoint("/bin/sh", "-c", script, server))
                .withCommand(options.toArray(String[]::new));
        options.stream()
                .map(option -> Path.of(option.substring(option.indexOf('=') + 1)))
                .filter(file -> file.isAbsolute() && Files.isRegularFile(file))
                .forEach(file ->
                        host.container.withCopyFileToContainer(MountableFile.forHostPath(file, 0644), file.toString()));
        return host;
    }

    ContainerHost withCommand(String... command) {
        container.withCommand(command);
        return this;
    }

    @Override
    public void start() {
        if (container.getContainerId() == null) {
            container.start();
        } else {
            docker().startContainerCmd(container.getContainerId()).exec();
        }
    }

    @Override
    public void kill() {
        if (isAlive()) {
            docker().killContainerCmd(container.getContainerId()).exec();
        }
    }

    @Override
    public Instant pause() {
        Instant before = Instant.now();
        docker().pauseContainerCmd(container.getContainerId()).exec();
        return before;
    }

    @Override
    public void resume() {
        docker().unpauseContainerCmd(container.getContainerId()).exec();
    }

    @Override
    public boolean isAlive() {
        return container.isRunning();
    }

    @Override
    public String lastLines() {
        return container.getContainerId() == null ? "(no container)" : container.getLogs();
    }

    @Override
    public void close() {
        container.stop();
    }

    private static DockerClient docker() {
        return DockerClientFactory.instance().client();
    }

    /** Whether a container engine responds; checked once. */
    private static synchronized boolean engineRuns() {
        if (engineRuns == null) {
            try {
                engineRuns = CompletableFuture.supplyAsync(
                                () -> DockerClientFactory.instance().isDockerAvailable())
                        .get(CHECK_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return false;
            } catch (ExecutionException | TimeoutException e) {
                engineRuns = false;
            }
        }
        return engineRuns;
    }
}
