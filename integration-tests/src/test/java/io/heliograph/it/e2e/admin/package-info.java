/** Running a node: init, reload, access control and notifications. */
@NullMarked
package io.heliograph.it.e2e.admin;

import org.jspecify.annotations.NullMarked;
