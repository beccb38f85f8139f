package io.heliograph.it.servers;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;

/** A headless Chromium, controlled through chromedriver (W3C WebDriver). Connects to loopback addresses only. */
public final class Browser implements AutoCloseable {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration TIMEOUT = Patience.seconds(30);
    private static final List<String> ARGUMENTS = List.of(
            "--headless=new",
            "--no-sandbox",
            "--disable-gpu",
            "--disable-quic",
            "--no-first-run",
            "--disable-background-networking",
            "--disable-component-update",
            "--disable-sync",
            "--disable-dev-shm-usage",
            "--hide-scrollbars",
            // resolves no name except the loopback address
            "--host-resolver-rules=MAP * ~NOTFOUND , EXCLUDE 127.0.0.1");

    private final TestDirectory directory = TestDirectory.create("browser");
    private final ProcessHost driver;
    private final URI base;
    private final HttpClient http = HttpClient.newHttpClient();
    private final String session;

    /** Skips or fails the test if Chromium is not installed. */
    public Browser() {
        if (ServerBinaries.chromium().isEmpty() || ServerBinaries.chromedriver().isEmpty()) {
            throw ServerBinaries.missing("chromium");
        }
        int port = FreePorts.next();
        base = URI.create("http://127.0.0.1:" + port);
        driver = new ProcessHost(
                directory,
                List.of(
                        ServerBinaries.chromedriver().orElseThrow().toString(),
                        "--port=" + port,
                        "--allowed-ips=127.0.0.1"));
        driver.start();
        Awaitility.await("chromedriver")
                .atMost(TIMEOUT)
                .ignoreExceptions()
                .until(() -> send("GET", "/status", Map.of()).path("ready").asBoolean());
        session = startSession();
    }

    private String startSession() {
        List<String> arguments = new ArrayList<>(ARGUMENTS);
        arguments.add("--user-data-dir=" + directory.path().resolve("profile"));
        Map<String, Object> options =
                Map.of("binary", ServerBinaries.chromium().orElseThrow().toString(), "args", arguments);
        Map<String, Object> capabilities = Map.of(
                "goog:chromeOptions", options, "goog:loggingPrefs", Map.of("browser", "ALL", "performance", "ALL"));
        return send("POST", "/session", Map.of("capabilities", Map.of("alwaysMatch", capabilities)))
                .path("sessionId")
                .asText();
    }

    /** Sends a WebDriver command and returns its value. */
    private JsonNode send(String method, String path, Object body) {
        try {
            HttpRequest request = HttpRequest.newBuilder(base.resolve(path))
                    .timeout(TIMEOUT)
                    .method(
                            method,
                            method.equals("POST")
                                    ? BodyPublishers.ofString(JSON.writeValueAsString(body))
                                    : BodyPublishers.noBody())
                    .build();
            HttpResponse<String> response = http.send(request, BodyHandlers.ofString());
            JsonNode value = JSON.readTree(response.body()).path("value");
            if (response.statusCode() != 200) {
                throw new IllegalStateException(
                        method + " " + path + ": " + value.path("message").asText());
            }
            return value;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    private JsonNode inSession(String method, String path, Object body) {
        return send(method, "/session/" + session + path, body);
    }

    public void open(String url) {
        inSession("POST", "/url", Map.of("url", url));
    }

    /** Runs the body of a function in the page and returns its result. */
    public JsonNode run(String script, Object... arguments) {
        return inSession("POST", "/execute/sync", Map.of("script", script, "args", List.of(arguments)));
    }

    /** Clicks an element as a user would; throws if there is none, or if another element covers it. */
    public void click(String xpath) {
        inSession("POST", element(xpath) + "/click", Map.of());
    }

    /** Replaces the text of an input by typing. */
    public void type(String xpath, String text) {
        String element = element(xpath);
        inSession("POST", element + "/clear", Map.of());
        inSession("POST", element + "/value", Map.of("text", text));
    }

    /** Presses Enter in the element that has the focus. */
    public void pressEnter() {
        String focused =
                inSession("GET", "/element/active", Map.of()).elements().next().asText();
        inSession("POST", "/element/" + focused + "/value", Map.of("text", "\uE007"));
    }

    private String element(String xpath) {
        return "/element/"
                + inSession("POST", "/element", Map.of("using", "xpath", "value", xpath))
                        .elements()
                        .next()
                        .asText();
    }

    /** The visible text of the page. */
    public String text() {
        return run("return document.body.innerText").asText();
    }

    /** Sets the size of the viewport. */
    public void resize(int width, int height) {
        inSession(
                "POST",
                "/goog/cdp/execute",
                Map.of(
                        "cmd",
                        "Emulation.setDeviceMetricsOverride",
                        "params",
                        Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", width < 600)));
    }

    /** Emulates the preferred colour scheme "dark" or "light". */
    public void setColorScheme(String scheme) {
        inSession(
                "POST",
                "/goog/cdp/execute",
                Map.of(
                        "cmd",
                        "Emulation.setEmulatedMedia",
                        "params",
                        Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme)))));
    }

    /** A PNG of the viewport. */
    public byte[] screenshot() {
        return Base64.getDecoder()
                .decode(inSession("GET", "/screenshot", Map.of()).asText());
    }

    /** Messages in the browser console since the last call. */
    public List<String> consoleMessages() {
        List<String> messages = new ArrayList<>();
        inSession("POST", "/se/log", Map.of("type", "browser"))
                .forEach(entry -> messages.add(entry.path("level").asText() + " "
                        + entry.path("message").asText()));
        // on a slow machine, the browser's start page logs messages of its own
        messages.removeIf(message -> message.matches("(?s)[A-Z]+ chrome://.*"));
        return messages;
    }

    /** URLs of all requests since the last call. */
    public List<String> requests() {
        List<String> urls = new ArrayList<>();
        for (JsonNode entry : inSession("POST", "/se/log", Map.of("type", "performance"))) {
            try {
                JsonNode message = JSON.readTree(entry.path("message").asText()).path("message");
                if (message.path("method").asText().equals("Network.requestWillBeSent")) {
                    urls.add(message.at("/params/request/url").asText());
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return urls;
    }

    @Override
    public void close() {
        try {
            inSession("DELETE", "", Map.of());
        } catch (RuntimeException e) {
            // the process is killed below
        }
        driver.close();
        directory.close();
    }
}
