/** Makes HAProxy follow the primary, through its runtime API. */
@NullMarked
package dev.primacy.pooler.haproxy;

import org.jspecify.annotations.NullMarked;
