/** Holds the simulation's model of a database server to real MariaDB and MySQL. */
@NullMarked
package io.heliograph.it.operations;

import org.jspecify.annotations.NullMarked;
