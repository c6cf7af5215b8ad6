# The manual as a site with search. `mkdocs serve` shows it, and `mkdocs build` writes it to build-site.
site_name: Quorate
site_dir: build-site
strict: true
use_directory_urls: false  # so that the built site also works as files
hooks: [tools/site_pages.py]

theme:
  name: material
  font: false  # the site loads nothing from other hosts
  # toc.integrate gives the text the width of the right column, which the table of `quorate status` needs.
  features: [navigation.tabs, navigation.sections, toc.integrate, search.highlight]

markdown_extensions:
  - fenced_code
  - sane_lists
  - tables
  - toc:
      permalink: true
      # The same anchors as on GitHub, which the program's messages name.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}

nav:
  - Begin:
      - Quorate: README.md
      - All pages: docs/README.md
      - docs/overview.md
      - docs/limits.md
      - docs/install.md
      - docs/servers/trial.md
      - docs/any-etcd.md
      - docs/sizing.md
      - docs/sites.md
      - docs/servers/two-machines.md
  - Install:
      - On servers:
          - docs/servers/run.md
          - docs/servers/ansible.md
          - docs/servers/clients.md
          - docs/servers/k3s.md
          - docs/servers/patroni.md
          - docs/servers/adopt.md
          - docs/servers/kubeadm.md
          - docs/migration.md
      - In Kubernetes:
          - docs/kubernetes/install.md
          - docs/kubernetes/clients.md
          - docs/kubernetes/vcluster.md
          - docs/kubernetes/control-plane.md
          - docs/kubernetes/gitops.md
          - docs/kubernetes/adopt.md
          - docs/kubernetes/migrate.md
  - Operate:
      - Watch:
          - docs/status.md
          - docs/monitoring.md
          - docs/check.md
          - docs/usage.md
          - docs/kubernetes/fleet.md
      - Change:
          - docs/settings.md
          - docs/maintenance.md
          - docs/approvals.md
          - docs/servers/upgrade.md
          - docs/upgrade-quorate.md
          - docs/certificates.md
          - Scale, resize and remove in Kubernetes: docs/kubernetes/operate.md
      - Back up and restore:
          - docs/local-backup.md
          - docs/servers/backup.md
          - docs/kubernetes/backup.md
          - docs/stores.md
          - docs/history.md
          - docs/partial-restore.md
          - docs/restore.md
          - docs/kubernetes/namespace-backup.md
  - Troubleshoot:
      - docs/troubleshooting.md
      - docs/servers/failures.md
      - docs/report.md
      - Runbooks:
          - docs/runbooks/lost-replica.md
          - docs/runbooks/lost-majority.md
          - docs/runbooks/damaged-copies.md
          - docs/runbooks/all-data-lost.md
          - docs/runbooks/split-cluster.md
          - docs/runbooks/full-database.md
          - docs/runbooks/bad-disk.md
          - docs/runbooks/stolen-key.md
  - Reference:
      - Commands:
          - Conventions and exit codes: docs/reference/commands.md
          - docs/reference/quorate.md
          - docs/reference/kubectl-quorate.md
          - Notes on the plugin: docs/reference/kubectl.md
          - docs/reference/status.md
          - docs/reference/output.md
      - Configuration:
          - docs/reference/settings.md
          - docs/reference/values.md
          - docs/reference/objects.md
          - docs/reference/files.md
          - docs/reference/metrics.md
      - Details of the guides:
          - Servers: docs/reference/servers.md
          - Clients: docs/reference/clients.md
          - Adoption: docs/reference/adoption.md
          - Migration: docs/reference/migration.md
          - vCluster's pods: docs/reference/vcluster.md
          - A control plane: docs/reference/control-plane.md
          - Backup: docs/reference/backup.md
          - Stores: docs/reference/stores.md
          - Restore: docs/reference/restore.md
          - Partial restore: docs/reference/partial-restore.md
          - docs/reference/etcd-releases.md
          - docs/reference/older-formats.md
      - About Quorate:
          - docs/performance.md
          - docs/security.md
          - Report a vulnerability: SECURITY.md
          - docs/compatibility.md
          - docs/glossary.md
          - CHANGELOG.md
  - How it works:
      - docs/how-it-works/healing.md
      - docs/how-it-works/readiness.md
      - docs/how-it-works/claims.md
      - docs/how-it-works/operations.md
      - docs/how-it-works/etcd-process.md
      - docs/how-it-works/waits.md
      - docs/how-it-works/space.md
      - docs/how-it-works/tiebreak.md
      - docs/how-it-works/backup.md
      - docs/how-it-works/timelines.md
      - docs/how-it-works/agents.md
  - Develop:
      - CONTRIBUTING.md
      - docs/architecture.md
      - docs/development/building.md
      - docs/development/style.md
      - docs/development/manual.md
      - docs/development/adding-a-rule.md
      - docs/development/adding-an-operation.md
      - docs/development/adding-a-place.md
      - docs/development/formats.md
      - docs/development/decisions/README.md
      - Tests:
          - docs/development/testing.md
          - docs/development/long-runs.md
          - docs/development/benchmarks.md
          - docs/how-it-works/simulator.md
          - docs/development/simulator.md
          - docs/development/excuses.md
          - tests/history/README.md
      - Tables:
          - docs/guarantees.md
          - docs/rules.md
          - docs/journal-format.md
          - docs/etcd-facts.md
