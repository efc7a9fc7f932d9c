# Short names for Maven and launcher commands; `make` alone lists them.

MVN ?= mvn -B
ONE  = -Dsurefire.failIfNoSpecifiedTests=false -Dmaven.test.redirectTestOutputToFile=false

.DEFAULT_GOAL := help
.PHONY: help test verify full nightly coverage it packages release simulate fuzz approve format check demo

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z]+:.*## / { printf "  %-10s%s\n", $$1, $$2 }' $(MAKEFILE_LIST)

test: ## unit tests and the simulator
	$(MVN) test

verify: ## the same, and real failovers on PostgreSQL
	$(MVN) verify

full: ## all checks, and a real test of each feature; needs root and the tools of .ci/tools
	$(MVN) clean verify -Pfull

nightly: ## the same, and the long variants
	$(MVN) clean verify -Pfull,nightly

coverage: ## `full`, and a report of the code that it runs, in target/coverage
	$(MVN) clean verify -Pfull,coverage; code=$$?; testing/coverage/jacoco report && exit $$code

it: ## one integration test (IN=agent TEST=StandbyPromoterIT)
	$(MVN) -pl $(IN) -am verify -Dtest=none $(ONE) -Dit.test='$(TEST)' -Dit.tags='(any() | none())' \
	  -Dfailsafe.failIfNoSpecifiedTests=false $(if $(findstring acceptance,$(IN)),-Pfull)

packages: ## the Debian package, the RPM and the archive
	$(MVN) -pl packages -am package -DskipTests

release: ## all files of a release, in target/release
	$(MVN) -pl packages -am clean verify -Prelease -Dmaven.test.skip

simulate: ## search seeds (SEEDS=20000 FIRST=1), or replay one (SEED=42)
	$(MVN) -q -pl testing/simulation -am test -Dtest=SimulationTest $(ONE) \
	  $(if $(SEED),-Dseed=$(SEED)) $(if $(SEEDS),-Dseeds=$(SEEDS)) $(if $(FIRST),-Dseeds.first=$(FIRST))

PARSERS = reports orders walRecords historyFiles connectionStrings configurationFiles certificates anyDamageIsFoundAndEveryRepairIsComplete

fuzz: ## let Jazzer search for input that breaks a parser (SECONDS=600 for each)
	for parser in $(PARSERS); do \
	  $(MVN) -q -pl cli -am test -Djazzer -Dtest="DamagedInputTest#$$parser,RaftLogEndOnDiskTest#$$parser" $(ONE) \
	    -Dfuzz.seconds=$(or $(SECONDS),60) || exit; \
	done

approve: ## rewrite transcripts and generated documents, then show what changed
	$(MVN) -q test -Dapprove=true -DexcludedGroups=
	git diff --stat

format: ## rewrite every Java file in the house format
	$(MVN) -q -N validate -Pfull -Dformat=apply

check: ## format, Error Prone, NullAway, ShellCheck, Ruff, mypy and house rules
	$(MVN) -q clean test -Pfull -Dtest='HouseRulesTest,*ArchitectureTest' $(ONE)

MKDOCS_HOME ?= /opt/mkdocs

.PHONY: site
site: ## the documentation as a site, in target/site; installs MkDocs in MKDOCS_HOME
	MKDOCS_HOME=$(MKDOCS_HOME) .ci/install-mkdocs
	NO_MKDOCS_2_WARNING=1 $(MKDOCS_HOME)/bin/python -B -m mkdocs build $(if $(SITE),--site-dir $(SITE))

demo: ## three managers and three PostgreSQL nodes on this machine
	./primacy playground
