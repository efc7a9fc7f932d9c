version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: monthly
    groups:
      # One pull request, because each run of CI occupies many runners.
      libraries:
        update-types: [minor, patch]
        # Ratis gets its own: docs/design/ratis.md says what to check before its version changes.
        exclude-patterns: ["org.apache.ratis:*"]
    ignore:
      # These follow Micrometer and Debezium. The comments in pom.xml say so.
      - dependency-name: "io.prometheus:*"
      - dependency-name: "org.apache.kafka:*"

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
