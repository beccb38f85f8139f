# Functions for the scripts that run an earlier commit. They need common.sh.
# shellcheck shell=bash disable=SC2154

require_commit() {
  ! git -C "$root" cat-file -e "$1^{commit}" 2>/dev/null || return 0
  case "$(git -C "$root" rev-parse --is-shallow-repository 2>/dev/null)" in
    true) fail "this shallow clone lacks the commit '$1'; run git fetch --unshallow" ;;
    false) fail "this repository has no commit '$1'; name another one with --former" ;;
    *) fail "cannot build the commit '$1': git cannot read a repository in $root" ;;
  esac
}

# Unpacks the sources of the commit $1 into the directory $2.
export_commit() {
  git -C "$root" archive "$1" | tar -x -C "$2" || fail "cannot unpack the commit '$1' into $2"
}

# Prints the directory with the distribution of the commit $1, which is built at the first call. Its version ends with the commit's hash,
# so that its nodes can be told from those of the current build. Needs build-runner.sh.
distribution_of() (
  hash="$(git -C "$root" rev-parse --short=12 "$1^{commit}")"
  built="$here/target/former/$hash"
  if [ ! -d "$built" ]; then
    [ "$build" = yes ] || fail "$built does not exist: run without --no-build"
    work="$(mktemp -d)"
    trap 'rm -rf "$work"' EXIT
    export_commit "$1" "$work"
    version="$(sed -n 's:^  <version>\(.*\)</version>$:\1:p' "$work/pom.xml")"
    find "$work" -name pom.xml -exec sed -i "s:<version>$version</version>:<version>${version%-SNAPSHOT}-g$hash</version>:" {} +
    root="$work" maven -Dmaven.test.skip=true -pl daemon -am package
    mkdir -p "$here/target/former"
    mv "$work/daemon/target/heliograph" "$built" || fail "cannot move the distribution to $built"
    "$built/bin/heliograph" warm-up >&2 || fail "cannot create the class archives of $built"
  fi
  echo "$built"
)
