package io.heliograph.core.layout;

import io.heliograph.kv.MasterService;
import io.heliograph.kv.ServiceNames;
import java.util.List;

/**
 * Name and tags of the services that publish masters. {@code {alias}} stands for the cluster.
 *
 * @param name must pass {@link #checkName}
 * @param tags must pass {@link #checkTags}
 */
public record ServiceTemplate(String name, List<String> tags) {

    /** Default template of the name. */
    public static final String DEFAULT_NAME = ServiceNames.DEFAULT;

    /** The default name, without tags. */
    public static final ServiceTemplate DEFAULT = new ServiceTemplate(DEFAULT_NAME, List.of());

    private static final String ALIAS = "{alias}";

    private static final int MAX_TAGS = 32;

    public ServiceTemplate {
        tags = List.copyOf(tags);
    }

    /** @throws IllegalArgumentException unless the template gives each cluster a DNS label of its own */
    public static void checkName(String name) {
        if (!name.matches("(?=.{1,47}$)([a-z0-9][a-z0-9-]*)?\\{alias}([a-z0-9-]*[a-z0-9])?")) {
            throw new IllegalArgumentException(
                    "'" + name + "' should be {alias} and up to 40 small letters, digits and inner hyphens,"
                            + " such as mysql-{alias}: each cluster needs a service of its own");
        }
    }

    /**
     * @throws IllegalArgumentException for too many or too long tags, or for a placeholder other than {@code {alias}}
     */
    public static void checkTags(List<String> tags) {
        if (tags.size() > MAX_TAGS) {
            throw new IllegalArgumentException("has " + tags.size() + " tags; the limit is " + MAX_TAGS);
        }
        for (String tag : tags) {
            if (!tag.replace(ALIAS, "alias").matches("[^{}]{1,255}")) {
                throw new IllegalArgumentException(
                        "'" + tag + "' should have 1 to 255 characters, and no placeholder but {alias}");
            }
        }
    }

    /** @param address empty to remove the service */
    MasterService service(String alias, String address, int port) {
        List<String> filled =
                tags.stream().map(tag -> tag.replace(ALIAS, alias)).toList();
        return new MasterService(nameOf(alias), filled, alias, address, port);
    }

    String nameOf(String alias) {
        return ServiceNames.of(name, alias);
    }
}
