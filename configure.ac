AC_PREREQ([2.71])
AC_INIT([raftkv], [0.10.0])
AC_CONFIG_SRCDIR([src/raft/types.h])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_HEADERS([config.h])
dnl The Makefile needs GNU make, and tracks dependencies by itself.
AM_INIT_AUTOMAKE([1.16 foreign subdir-objects no-dependencies dist-xz no-dist-gzip parallel-tests tar-ustar
  -Wall -Wno-portability -Werror])
AM_SILENT_RULES([yes])
dnl -g1 gives backtraces with line numbers, and compiles and links faster than Autoconf's default, -g.
: ${CFLAGS="-g1 -O2"}
AC_USE_SYSTEM_EXTENSIONS
AC_PROG_CC
AM_PROG_AR
AC_PROG_RANLIB
PKG_PROG_PKG_CONFIG

dnl RK_TRY_FLAGS(VARIABLE, FLAGS): appends to VARIABLE each flag that the compiler accepts.
AC_DEFUN([RK_TRY_FLAGS], [
  for rk_flag in $2; do
    rk_saved=$CFLAGS
    CFLAGS="$CFLAGS -Werror $rk_flag"
    AC_MSG_CHECKING([whether $CC takes $rk_flag])
    AC_LINK_IFELSE([AC_LANG_PROGRAM([], [])],
      [AC_MSG_RESULT([yes]); $1="$[]$1 $rk_flag"], [AC_MSG_RESULT([no])])
    CFLAGS=$rk_saved
  done])

AC_MSG_CHECKING([whether $CC is GCC 16, clang 22 or later])
AC_COMPILE_IFELSE([AC_LANG_SOURCE([[
#if defined __clang__ ? __clang_major__ < 22 : __GNUC__ < 16
#error too old
#endif]])], [AC_MSG_RESULT([yes])], [AC_MSG_RESULT([no])
  AC_MSG_ERROR([$CC is too old: set CC to GCC 16 (https://gcc.gnu.org/install/) or clang 22])])
dnl The language is part of CC, so that it also applies to the test helpers that have flags of their own.
CC="$CC -std=gnu23"
dnl Commands are unions, and code sets their fields after an initializer that names a smaller member. GCC leaves the
dnl rest of such a union undefined, which would replicate bytes of the stack. clang zeroes it, and lacks the flag.
RK_TRY_FLAGS([CC], [-fzero-init-padding-bits=unions])

PKG_CHECK_MODULES([SQLITE], [sqlite3 >= 3.35])
PKG_CHECK_MODULES([MHD], [libmicrohttpd >= 0.9.71])
PKG_CHECK_MODULES([CURL], [libcurl >= 7.87])
PKG_CHECK_MODULES([GNUTLS], [gnutls >= 3.7])
dnl src/tls is in the archive that every program links.
CPPFLAGS="$CPPFLAGS $GNUTLS_CFLAGS $CURL_CFLAGS"
LIBS="$LIBS $GNUTLS_LIBS $CURL_LIBS"
PKG_CHECK_MODULES([LDNS], [ldns >= 1.8])
CPPFLAGS="$CPPFLAGS $LDNS_CFLAGS"
PKG_CHECK_MODULES([JANSSON], [jansson >= 2.13])
PKG_CHECK_MODULES([YAML], [yaml-0.1 >= 0.2.5])
dnl libunistring has no pkg-config module. GnuTLS already loads it into every program.
AC_SEARCH_LIBS([uc_property_byname], [unistring], [], [AC_MSG_ERROR([libunistring is required])])
dnl src/base calls it for CRC-32C.
PKG_CHECK_MODULES([ISAL], [libisal >= 2.30])
LIBS="$LIBS $ISAL_LIBS"
PKG_CHECK_MODULES([ZLIB], [zlib >= 1.2.11])
dnl Version 6 renamed the module. Only raftkv links this library, to read Consul's snapshots.
PKG_CHECK_MODULES([MSGPACK], [msgpack-c], [], [PKG_CHECK_MODULES([MSGPACK], [msgpack >= 3.1])])
PTHREAD_LIBS=-lpthread
AC_SUBST([PTHREAD_LIBS])

AC_ARG_WITH([tests], [AS_HELP_STRING([--without-tests], [build without the test suite])])
AS_IF([test "$with_tests" = no], [have_check=no],
  [PKG_CHECK_MODULES([CHECK], [check >= 0.15], [have_check=yes])])
AM_CONDITIONAL([HAVE_CHECK], [test "$have_check" = yes])

AC_ARG_ENABLE([werror], [AS_HELP_STRING([--enable-werror], [warnings are errors (CI)])])
AC_ARG_ENABLE([sanitize],
  [AS_HELP_STRING([--enable-sanitize=LIST], [address,undefined or thread; implies deep checks])],
  [sanitize=$enableval], [sanitize=no])
AS_CASE([$sanitize], [yes], [sanitize=address,undefined])
AC_ARG_ENABLE([deep-checks],
  [AS_HELP_STRING([--enable-deep-checks], [compile in the O(n) assertions])])
AC_ARG_ENABLE([test-hooks],
  [AS_HELP_STRING([--enable-test-hooks], [signals put faults into a node: for tests, never for use])])
AM_CONDITIONAL([ENABLE_TEST_HOOKS], [test "$enable_test_hooks" = yes])
AC_ARG_ENABLE([lto],
  [AS_HELP_STRING([--enable-lto], [link raftkvd with link-time optimization: faster writes, a slower build])])
AC_ARG_ENABLE([coverage], [AS_HELP_STRING([--enable-coverage], [gcov instrumentation])])
AC_ARG_ENABLE([fuzz], [AS_HELP_STRING([--enable-fuzz], [libFuzzer targets (clang)])])
AM_CONDITIONAL([ENABLE_FUZZ], [test "$enable_fuzz" = yes])

WARN_CFLAGS="-Wall -Wextra -Wpedantic -Wconversion -Wsign-conversion -Wshadow -Wstrict-prototypes"
WARN_CFLAGS="$WARN_CFLAGS -Wmissing-prototypes -Wold-style-definition -Wcast-qual -Wcast-align"
WARN_CFLAGS="$WARN_CFLAGS -Wpointer-arith -Wformat=2 -Wundef -Wvla -Wwrite-strings -Wswitch-enum"
WARN_CFLAGS="$WARN_CFLAGS -Wimplicit-fallthrough -Wdouble-promotion -Wdate-time"
RK_TRY_FLAGS([WARN_CFLAGS], [-Wduplicated-cond -Wduplicated-branches -Wlogical-op -Wjump-misses-init -Wnull-dereference -Wthread-safety -Wcomma -Wunreachable-code])
AS_IF([test "$enable_werror" = yes], [WARN_CFLAGS="$WARN_CFLAGS -Werror"])

AS_IF([test "$sanitize" != no], [
  SAN_CFLAGS="-fsanitize=$sanitize -fno-omit-frame-pointer -fno-sanitize-recover=all"
  enable_deep_checks=yes])
AS_IF([test "$enable_fuzz" = yes], [
  SAN_CFLAGS="-fsanitize=fuzzer-no-link,address,undefined -fno-omit-frame-pointer -fno-sanitize-recover=all"
  enable_deep_checks=yes])
AS_IF([test "$enable_coverage" = yes], [SAN_CFLAGS="$SAN_CFLAGS --coverage -O0"])
AS_IF([test "$enable_test_hooks" = yes],
  [AC_DEFINE([RK_TEST_HOOKS], [1], [Tests may put faults into a node.])])
AS_IF([test "$enable_deep_checks" = yes],
  [AC_DEFINE([RK_VERIFY], [1], [Deep invariant checks are compiled in.])])

dnl Hardening flags are for release builds. Sanitizer builds have their own checks.
AS_IF([test -z "$SAN_CFLAGS"], [
  RK_TRY_FLAGS([HARDEN_CFLAGS], [-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3 -fstack-protector-strong -fstack-clash-protection -fcf-protection -fPIE])
  RK_TRY_FLAGS([HARDEN_LDFLAGS], [-pie -Wl,-z,relro -Wl,-z,now])
  AS_CASE([$CFLAGS], [*-O0*], [HARDEN_CFLAGS=`AS_ECHO(["$HARDEN_CFLAGS"]) | sed 's/-D_FORTIFY_SOURCE=3//'`])])

dnl Each node handles only a few requests between context switches, so it gains noticeably from compact code with
dnl direct calls. With LTO, the objects also contain ordinary machine code, which lets all programs other than raftkvd
dnl link quickly. The LTO flags are tested together, because Clang accepts only some of them.
AS_IF([test -z "$SAN_CFLAGS"], [
  RK_TRY_FLAGS([SPEED_CFLAGS], [-fno-plt])
  AS_CASE([$CFLAGS], [*-O0*], [enable_lto=no])
  AS_IF([test "$enable_lto" = yes],
    [RK_TRY_FLAGS([LTO_CFLAGS], ["-flto=auto -ffat-lto-objects -fuse-linker-plugin"])])])
AS_IF([test -n "$LTO_CFLAGS"], [NO_LTO_LDFLAGS=-fno-lto enable_lto=yes], [enable_lto=no])

dnl Every object depends on config.h, so configuring a directory with other flags rebuilds it.
rk_flags="$CC $CPPFLAGS $CFLAGS $LDFLAGS $WARN_CFLAGS $SAN_CFLAGS $LTO_CFLAGS"
AC_DEFINE_UNQUOTED([RK_BUILD_FLAGS_CHECKSUM], ["`AS_ECHO(["$rk_flags"]) | cksum`"],
  [Changes with the compiler and its flags.])

AC_SUBST([WARN_CFLAGS])
AC_SUBST([SAN_CFLAGS])
AC_SUBST([HARDEN_CFLAGS])
AC_SUBST([HARDEN_LDFLAGS])
AC_SUBST([SPEED_CFLAGS])
AC_SUBST([LTO_CFLAGS])
AC_SUBST([NO_LTO_LDFLAGS])
AC_CONFIG_FILES([Makefile])
AC_OUTPUT
AS_ECHO(["  raftkv $PACKAGE_VERSION: cc=$CC sanitize=$sanitize deep-checks=${enable_deep_checks:-no} werror=${enable_werror:-no} lto=$enable_lto check=$have_check fuzz=${enable_fuzz:-no}"])
