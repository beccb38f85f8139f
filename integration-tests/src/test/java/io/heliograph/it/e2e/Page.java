package io.heliograph.it.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.servers.Browser;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** The web page in a browser, used through its visible controls. */
public record Page(Browser browser) implements AutoCloseable {

    private static final int DESKTOP_WIDTH = 1280;
    private static final int PHONE_WIDTH = 390;
    private static final int HEIGHT = 844;

    public Page() {
        this(new Browser());
        browser.resize(DESKTOP_WIDTH, HEIGHT);
    }

    /** Reloads the page at the view with this fragment. */
    public void open(HeliographNode node, String fragment) {
        browser.open("about:blank");
        browser.open(node.httpUri() + "/" + fragment);
    }

    /** The visible text of the first element that matches a CSS selector, on one line; empty without one. */
    public String text(String selector) {
        return browser.run("return document.querySelector(arguments[0])?.innerText ?? ''", selector)
                .asText()
                .replaceAll("\\s+", " ")
                .strip();
    }

    public int count(String selector) {
        return browser.run("return document.querySelectorAll(arguments[0]).length", selector)
                .asInt();
    }

    public void awaitText(String selector, String... parts) {
        await().atMost(DataCentres.SOON)
                .pollDelay(Duration.ZERO)
                .untilAsserted(() -> assertThat(text(selector))
                        .as(() -> selector + " in: " + browser.text())
                        .contains(parts));
    }

    /** Presses the first button or link with this label, when it is enabled. */
    public void press(String label) {
        press("", label);
    }

    /** @param scope an XPath of the element that contains the button */
    public void press(String scope, String label) {
        String xpath =
                scope + "//*[self::button or self::a][text()[normalize-space() = '" + label + "']][not(@disabled)]";
        await().atMost(DataCentres.SOON)
                .pollDelay(Duration.ZERO)
                .untilAsserted(() -> assertThat(browser.run(
                                        "return document.evaluate(arguments[0], document, null, XPathResult.BOOLEAN_TYPE).booleanValue",
                                        xpath)
                                .asBoolean())
                        .as(() -> label + " in: " + browser.text())
                        .isTrue());
        browser.click(xpath);
    }

    /** Types into a field when it is visible: some dialogs open only after they have loaded their cluster. */
    public void type(String field, String text) {
        await().atMost(DataCentres.SOON)
                .pollDelay(Duration.ZERO)
                .untilAsserted(() -> assertThat(browser.run(
                                        "return document.getElementsByName(arguments[0])[0]?.checkVisibility()", field)
                                .asBoolean())
                        .as(() -> field + " in: " + browser.text())
                        .isTrue());
        browser.type("//input[@name = '" + field + "']", text);
    }

    /** Enters a reason, confirms the open dialog, and waits for these parts of the outcome. */
    public void confirm(String label, String reason, String... outcome) {
        type("reason", reason);
        press("//dialog", label);
        awaitText("dialog [data-phase=done]", outcome);
    }

    /** Confirms the open dialog, and waits until it shows its form again, with these parts of an error. */
    public void fail(String label, String reason, String... error) {
        type("reason", reason);
        press("//dialog", label);
        awaitText("dialog [data-phase=form] #dialog-error", error);
    }

    /** The content of a visible field; empty if it is hidden. */
    public String value(String field) {
        return browser.run(
                        "const [field] = document.getElementsByName(arguments[0]); return field.checkVisibility() ? field.value : ''",
                        field)
                .asText();
    }

    /** Confirms the open dialog, and closes it after these parts of the outcome. */
    public void complete(String label, String reason, String... outcome) {
        confirm(label, reason, outcome);
        press("//dialog", "Close");
    }

    /**
     * Requires that the current view has no axe-core violations, in light and in dark mode, and does not scroll
     * sideways on a phone. With {@code -Dheliograph.screenshots=true}, saves screenshots in {@code target/page}.
     */
    public void inspect(String name) {
        browser.setColorScheme("light");
        assertAccessible(name);
        showAtWidth(name + "-light", DESKTOP_WIDTH);
        browser.setColorScheme("dark");
        assertAccessible(name + " in dark mode");
        showAtWidth(name + "-dark", DESKTOP_WIDTH);
        browser.setColorScheme("light");
        showAtWidth(name + "-phone", PHONE_WIDTH);
        assertThat(browser.run("return document.documentElement.scrollWidth").asInt())
                .as("width of " + name + " on a phone")
                .isLessThanOrEqualTo(PHONE_WIDTH);
        browser.resize(DESKTOP_WIDTH, HEIGHT);
    }

    private void assertAccessible(String name) {
        if (!browser.run("return 'axe' in window").asBoolean()) {
            try (InputStream axe = Page.class.getResourceAsStream("/axe.min.js")) {
                browser.run(new String(axe.readAllBytes(), StandardCharsets.UTF_8));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        assertThat(browser.run("""
                        return axe.run({ preload: false, resultTypes: ['violations'] })
                          .then(({ violations }) => violations.map((each) => each.id + ': ' + each.nodes[0].html));
                        """)).as("accessibility of " + name).isEmpty();
    }

    private void showAtWidth(String name, int width) {
        browser.resize(width, HEIGHT);
        int height = browser.run("return document.documentElement.scrollHeight").asInt();
        browser.resize(width, Math.min(height, 2 * HEIGHT));
        if (!Boolean.getBoolean("heliograph.screenshots")) {
            return;
        }
        try {
            Files.write(
                    Files.createDirectories(Path.of("target", "page")).resolve(name + ".png"), browser.screenshot());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        browser.close();
    }
}
