package io.heliograph.it.traffic;

/** How proxies discover the master. */
interface Practice extends AutoCloseable {

    /** Publishes the first master, and starts the proxies. */
    void start(DataCentre master) throws Exception;

    /**
     * The promotion script has promoted a server.
     *
     * @param at where the script runs
     */
    void promoted(DataCentre at, DataCentre master);

    /** Whether the last master change has fully propagated. */
    boolean isSettled(DataCentre master);

    /** Kills what publishes masters in this data centre. */
    void kill(DataCentre centre);

    /** Restarts what {@link #kill} killed. */
    void restart(DataCentre centre);

    @Override
    void close();
}
