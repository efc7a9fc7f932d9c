/** What an agent reports: the facts about its server and host, and its own persistent state. */
@NullMarked
package dev.primacy.core.report;

import org.jspecify.annotations.NullMarked;
