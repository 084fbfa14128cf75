# One Makefile for the whole tree: each folder's module.am says what is built there.
AM_CPPFLAGS = -I$(top_srcdir)/src -I$(top_builddir) -include config.h -MD -MP
AM_CFLAGS = $(WARN_CFLAGS) $(SAN_CFLAGS) $(HARDEN_CFLAGS) $(SPEED_CFLAGS) $(LTO_CFLAGS)
AM_LDFLAGS = $(SAN_CFLAGS) $(HARDEN_LDFLAGS) $(NO_LTO_LDFLAGS)
ARFLAGS = cr
AM_DISTCHECK_CONFIGURE_FLAGS = CC='$(CC)'

noinst_LIBRARIES =
noinst_PROGRAMS =
bin_PROGRAMS =
check_PROGRAMS =
check_LIBRARIES =
dist_check_SCRIPTS =
dist_man_MANS =
EXTRA_DIST = .clang-format .clang-tidy tests/unit/.clang-tidy \
  .python-version ARCHITECTURE.md compile_flags.txt eslint.config.js \
  requirements.txt
CLEANFILES =
BUILT_SOURCES =
PHONY_TARGETS =
TESTS = $(check_PROGRAMS) $(dist_check_SCRIPTS)

# Recipes find the Python environment that scripts/bootstrap.sh installs.
export PATH := $(shell . '$(srcdir)/scripts/lib.sh' && tools_enable && printf %s "$$PATH")

include src/base/module.am
include src/tls/module.am
include src/encryption/module.am
include src/raft/module.am
include src/statemachine/module.am
include src/omap/module.am
include src/registry/module.am
include src/acl/module.am
include src/filter/module.am
include src/schema/module.am
include src/settings/module.am
include src/apps/module.am
include src/rollouts/module.am
include src/storage/module.am
include src/backup/module.am
include src/network/module.am
include src/api/module.am
include src/auth/module.am
include src/ui/module.am
include src/http/module.am
include src/dns/module.am
include src/checks/module.am
include src/metrics/module.am
include src/options/module.am
include src/snapshots/module.am
include src/node/module.am
include src/server/module.am
include src/cli/module.am
include clients/module.am
include etc/module.am
include docs/module.am
include deploy/module.am
if HAVE_CHECK
include tests/module.am
endif
include scripts/module.am

.PHONY: $(PHONY_TARGETS)

# The compiler lists the headers of NAME.o in NAME.d. Automake's own tracking would first create an empty list for each
# of 2,000 objects, which takes three times as long as the rest of configure.
compiled_files := $(wildcard *.[od]) $(shell find deploy src tests -name '*.[od]' -type f 2>/dev/null)
header_lists := $(filter %.d,$(compiled_files))
-include $(header_lists)
$(header_lists): ;
$(filter %.o,$(compiled_files)): config.h

# Removes the files that tests write next to their logs (see scripts/module.am).
mostlyclean-local:
	-@rm -f $(header_lists)
	-rm -f scripts/*.log.tap tests/*/*.log.tap tests/*/*/*.log.tap tests/*/*.trs tests/integration/faults/*.trs
	-rm -rf kubernetes.log portable-client site
	-rm -rf tests/integration/faults/rounds tests/integration/releases tests/clients/npm tests/openapi/npm tests/ui/npm
	-rm -rf tests/openapi/generated
	-rm -rf tests/libraries/venv
