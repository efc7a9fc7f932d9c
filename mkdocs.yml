# `make site` builds target/site. It works without a network, also without a web server.
site_name: Primacy
site_dir: target/site
strict: true
validation: {omitted_files: warn, absolute_links: warn, unrecognized_links: warn, anchors: warn}
hooks: [docs/site/hooks.py]
exclude_docs: |
  /record-samples
  /site/hooks.py
  __pycache__/

theme:
  name: material
  font: false
  icon: {logo: material/database}
  features: [content.code.copy, navigation.tabs, navigation.sections, navigation.top]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default, toggle: {icon: material/weather-night, name: Dark}}
    - {media: "(prefers-color-scheme: dark)", scheme: slate, toggle: {icon: material/weather-sunny, name: Light}}
extra_css: [site/style.css]
extra:
  polyfills: [assets/iframe-worker.js]
plugins:
  - search: {separator: '[\s\-,:;!?=\[\]()"/]+|\.(?!\d)'}
  - offline
markdown_extensions:
  - sane_lists
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # as on GitHub
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences:
        - name: mermaid
          class: mermaid
          format: !!python/name:pymdownx.superfences.fence_code_format

# The one list of all pages. docs/site/hooks.py adds those of the top directory.
nav:
  - Home:
      - README.md
      - What Primacy is: overview.md
      - changelog.md
  - On call:
      - runbooks/first-steps.md
      - runbooks/symptoms.md
      - reference/diagnostics.md
      - Runbooks:
          - runbooks/writes.md
          - runbooks/failover.md
          - runbooks/standbys.md
          - runbooks/nodes.md
          - runbooks/managers.md
          - runbooks/disk.md
          - runbooks/logical-slots.md
          - runbooks/archive.md
          - runbooks/certificates.md
          - runbooks/settings.md
          - runbooks/clients.md
          - runbooks/pause.md
          - runbooks/sites.md
      - Prepare:
          - guides/monitoring.md
          - guides/logs.md
  - Guides:
      - Try and install:
          - guides/playground.md
          - guides/containers.md
          - guides/staging.md
          - guides/installation.md
          - guides/ansible.md
          - guides/security.md
      - Move in and out:
          - patroni.md
          - guides/move-from-patroni.md
          - guides/adopt.md
          - guides/back-to-plain-postgresql.md
      - Connect:
          - guides/applications.md
          - guides/readers.md
          - examples/README.md
          - guides/change-data-capture.md
          - guides/slots.md
          - guides/role-change.md
      - Operate:
          - guides/command-line.md
          - guides/configure.md
          - guides/passwords.md
          - guides/switchover.md
          - guides/pause.md
          - guides/maintenance.md
          - guides/patching.md
          - guides/upgrade.md
          - guides/major-upgrade.md
          - guides/hosts.md
          - guides/managers.md
          - guides/fleet.md
      - Back up and restore:
          - guides/backups.md
          - guides/restore-copy.md
          - guides/restore.md
          - guides/archive.md
          - guides/standbys.md
          - guides/barman.md
      - Plan for faults:
          - guides/failover-settings.md
          - guides/fencing.md
          - guides/zones.md
          - guides/second-site.md
  - Reference:
      - Interfaces:
          - reference/commands.md
          - reference/configuration.md
          - reference/cluster-configuration.md
          - reference/metrics.md
          - reference/http.md
          - reference/access.md
          - reference/files.md
          - reference/compatibility.md
      - Behaviour:
          - reference/postgresql.md
          - reference/detection.md
          - reference/failover-waits.md
          - reference/slow-nodes.md
          - reference/connections.md
          - reference/standby-cluster.md
          - reference/discarding-data.md
          - reference/known-gaps.md
          - reference/glossary.md
      - Measurements:
          - reference/performance.md
          - reference/benchmarks.md
  - Design:
      - architecture.md
      - design/protocol.md
      - design/safety-rules.md
      - design/rare-faults.md
      - design/ratis.md
      - Decisions:
          - design/decisions/README.md
          - design/decisions/code.md
          - design/decisions/failover.md
          - design/decisions/switchover.md
          - design/decisions/managers.md
          - design/decisions/wal.md
          - design/decisions/clients.md
          - design/decisions/sites.md
      - contributing.md
      - design/releasing.md
      - security-policy.md
