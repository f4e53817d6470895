# shellcheck shell=bash
# Checks the system and builds the programs, for the two commands and cluster/demo. The current directory
# must be the repository. require_supported_system() also runs in Bash 3.2, which macOS has.

cannot_build() { # reason
    {
        echo "Cannot build Quorder here: $1."
        echo "To run three nodes and the web UI (http://127.0.0.1:7480/) in containers instead:"
        printf '  cd %q && docker compose up -d\n' "$PWD/cluster"
        echo "docs/operate/install.md has the next steps, and other ways to install."
    } >&2
    exit 1
}

is_older() { # version, other version
    ! printf '%s\n' "$2" "$1" | sort -CV
}

# Prints the installed version, or else the one that apt would install, or nothing if neither is known.
available_version() { # Debian package, command that prints the installed version
    { "${@:2}" || LC_ALL=C apt-cache policy "$1" | grep Candidate:; } 2>/dev/null |
        grep -oE '[0-9]+(\.[0-9]+)+' | sed -n 1p || true
}

# Exits if a build is certain to fail. Installs nothing.
require_supported_system() {
    local version oldest rejected
    case $(uname -sm) in
    "Linux x86_64" | "Linux aarch64") ;;
    Linux*) # The build cannot download libraft for this processor.
        [[ $(available_version libraft-dev pkg-config --modversion raft) == 0.15.0 ]] ||
            cannot_build "on $(uname -m), it needs the system's own libraft 0.15.0"
        ;;
    Darwin*) cannot_build "it needs Linux, and this is macOS" ;;
    *) cannot_build "it needs Linux, and this is $(uname -s)" ;;
    esac

    version=$(available_version cmake cmake --version)
    oldest=$(sed -n 's/^cmake_minimum_required(VERSION \(.*\))/\1/p' CMakeLists.txt)
    if [[ -n $version ]] && is_older "$version" "$oldest"; then
        cannot_build "it needs CMake $oldest or later, and this system has $version"
    fi

    version=$(available_version librocksdb-dev pkg-config --modversion rocksdb)
    oldest=$(sed -n 's/^set(rocksdb_oldest \(.*\))/\1/p' src/rocksdb.cmake)
    rejected=$(sed -n 's/^set(rocksdb_first_rejected \(.*\))/\1/p' src/rocksdb.cmake)
    if [[ -n $version ]] && { is_older "$version" "$oldest" || ! is_older "$version" "$rejected"; }; then
        cannot_build "it needs RocksDB $oldest or later, but below $rejected, and this system has $version"
    fi
}

# Reads lines "BUILT TOTAL". Without a terminal, prints only the steps from 10 % to 90 %, to keep logs short.
show_progress() {
    local built total tenths shown=0
    while read -r built total; do
        tenths=$((built < total ? 10 * built / total : 0))
        if [[ -t 1 ]] || ((tenths > shown)); then
            echo "  $built of $total files"
            shown=$tenths
        fi
    done
}

# Builds the programs in build/release, but not the tests that tests/run may have added there.
build_programs() { # log file
    mkdir -p run
    echo "Building a release. The compiler output is in $1."
    {
        flock 0 # Several demos may start at once.
        { [[ -f build/release/build.ninja ]] || cmake --preset release -DBUILD_TESTING=OFF; } &&
            NINJA_STATUS='[%f/%t] ' cmake --build --preset release --target src/all tools/all
    } <CMakePresets.json 2>&1 | tee "$1" |
        sed -unE 's|^\[([0-9]*[02468]0)/([0-9]+)\].*|\1 \2|p' | show_progress && return
    tail -n 30 "$1" >&2
    cannot_build "the build failed; see $1"
}
