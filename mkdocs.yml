# The manual as a site, for Debian's mkdocs: `mkdocs serve` shows it, `mkdocs build` writes it to build/site.
site_name: Drumlin
site_description: The manual of Drumlin, a strongly consistent, S3-compatible object and key-value store
site_dir: build/site
strict: true
use_directory_urls: false  # so that a browser can follow links without a server
hooks:
  - tools/site/hooks.py
theme:
  name: readthedocs
  custom_dir: tools/site/theme
  highlightjs: false  # it would come from a CDN
  navigation_depth: 2
extra_css:
  - manual.css

# The groups and pages of docs/README.md; tests/docs/site_test.py compares them. Pages from outside docs/ are in source/.
nav:
  - Contents: README.md
  - Start:
      - TUTORIAL.md
      - CLIENTS.md
      - MOVING.md
  - Use:
      - CONSOLE.md
      - S3.md
      - USERS.md
      - KEYS.md
      - SSO.md
      - IAM.md
      - TENANTS.md
      - KEY_VALUE.md
      - CHANGES.md
      - REMOTES.md
      - REPLICATION.md
      - TIERS.md
  - Operate:
      - PRODUCTION.md
      - INSTALLING.md
      - DRIVES.md
      - KUBERNETES.md
      - CONFIGURING.md
      - SETUP.md
      - OPERATING.md
      - HEALTH.md
      - TRACING.md
      - SCALING.md
      - SECRETS.md
      - CAPACITY.md
      - TROUBLESHOOTING.md
      - AUDIT.md
      - BACKUP.md
      - SITES.md
      - COMPATIBILITY.md
      - releases/0.3.0.md
      - DATA.md
  - Reference:
      - SETTINGS.md
      - METRICS.md
      - API.md
      - LIMITS.md
      - GUARANTEES.md
      - PERFORMANCE.md
      - source/CHANGELOG.md
  - Internals:
      - ARCHITECTURE.md
      - LEARNING.md
      - TRANSACTIONS.md
      - SIMULATOR.md
      - SIMULATOR-REFERENCE.md
      - HACKING.md
      - source/CONTRIBUTING.md
      - RELEASING.md
      - GLOSSARY.md
      - decisions/README.md
      - formats/README.md
