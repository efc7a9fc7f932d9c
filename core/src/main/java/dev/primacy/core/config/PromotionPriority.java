package dev.primacy.core.config;

/**
 * How preferred a node is as primary, from best to worst. A node that lacks WAL fetches it before
 * its promotion.
 */
public enum PromotionPriority {
  PREFER,
  NEUTRAL,
  PREFER_NOT,
  MUST_NOT
}
