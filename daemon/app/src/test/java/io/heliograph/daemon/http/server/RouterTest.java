package io.heliograph.daemon.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RouterTest {

    private final Router.Handler list = request -> ApiResponse.text(200, "list");
    private final Router.Handler one = request -> ApiResponse.text(200, "one");
    private final Router.Handler put = request -> ApiResponse.text(200, "put");
    private final Router.Handler deep = request -> ApiResponse.text(200, "deep");
    private final Router router = new Router()
            .add("GET", "/v1/things", list)
            .add("GET", "/v1/things/{name}", one)
            .add("PUT", "/v1/things/{name}", put)
            .add("POST", "/v1/things/{name}/do/{what}", one)
            .add("GET", "/v1/kv/{key*}", deep);

    private Router.Match find(String method, String... segments) {
        return router.find(method, List.of(segments));
    }

    private String problem(String method, String... segments) {
        ApiResponse response = catchThrowableOfType(HttpProblem.class, () -> find(method, segments))
                .response();
        return response.status() + " " + response.body();
    }

    @Test
    void when_a_path_is_known_then_its_handler_is_found() {
        assertThat(find("GET", "v1", "things")).isEqualTo(new Router.Match(list, Map.of(), RouteAccess.READ));
        assertThat(find("GET", "v1", "things", "a"))
                .isEqualTo(new Router.Match(one, Map.of("name", "a"), RouteAccess.READ));
        assertThat(find("PUT", "v1", "things", "a"))
                .isEqualTo(new Router.Match(put, Map.of("name", "a"), RouteAccess.WRITE));
        assertThat(find("POST", "v1", "things", "a", "do", "b").pathValues())
                .isEqualTo(Map.of("name", "a", "what", "b"));
    }

    @Test
    void when_a_segment_holds_a_slash_then_it_is_still_one_segment() {
        assertThat(find("GET", "v1", "things", "a/b").pathValues()).isEqualTo(Map.of("name", "a/b"));
    }

    @Test
    void when_a_pattern_ends_in_a_star_then_the_remaining_segments_are_one_value() {
        assertThat(find("GET", "v1", "kv", "a").pathValues()).isEqualTo(Map.of("key", "a"));
        assertThat(find("GET", "v1", "kv", "a", "b", "c").pathValues()).isEqualTo(Map.of("key", "a/b/c"));
        assertThat(problem("GET", "v1", "kv")).startsWith("404 ");
    }

    @Test
    void when_the_method_is_head_then_the_handler_of_get_is_found() {
        assertThat(find("HEAD", "v1", "things").handler()).isSameAs(list);
    }

    @Test
    void when_the_method_is_head_then_it_does_not_run_a_get_that_changes_state() {
        router.add("GET", "/api/change", RouteAccess.WRITE, put);
        assertThat(problem("HEAD", "api", "change")).startsWith("405 ");
        assertThat(find("OPTIONS", "api", "change").handler().handle(null).headers())
                .isEqualTo(Map.of("Allow", "GET, OPTIONS"));
    }

    @Test
    void when_the_path_is_unknown_then_it_is_404_and_names_the_path() {
        assertThat(problem("GET", "v1", "nosuch")).startsWith("404 ").contains("/v1/nosuch");
        assertThat(problem("GET", "v1")).startsWith("404 ");
        assertThat(problem("GET", "v1", "things", "a", "b")).startsWith("404 ");
    }

    @Test
    void when_the_method_is_options_then_the_response_lists_the_methods() {
        ApiResponse response = find("OPTIONS", "v1", "things", "a").handler().handle(null);
        assertThat(response.status()).isEqualTo(204);
        assertThat(response.headers()).isEqualTo(Map.of("Allow", "GET, HEAD, OPTIONS, PUT"));
        assertThat(problem("OPTIONS", "nosuch")).startsWith("404 ");
    }

    @Test
    void when_the_path_has_other_methods_then_it_is_405_and_names_them() {
        assertThat(problem("DELETE", "v1", "things", "a"))
                .startsWith("405 ")
                .contains("/v1/things/a supports GET, PUT");
    }
}
