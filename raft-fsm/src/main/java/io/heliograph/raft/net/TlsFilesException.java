package io.heliograph.raft.net;

import java.io.IOException;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;

/** A certificate, key or CA file is not usable. */
public final class TlsFilesException extends IOException {

    /** The file that has a problem. */
    public enum Part {
        CERTIFICATE,
        KEY,
        CA
    }

    @SuppressWarnings("serial") // a map of enum constants and text
    private final Map<Part, String> problems;

    TlsFilesException(Map<Part, String> problems) {
        super(String.join("; ", problems.values()));
        this.problems = Collections.unmodifiableMap(new EnumMap<>(problems));
    }

    /** One line for each file that has a problem; contains its path. */
    public Map<Part, String> problems() {
        return problems;
    }
}
