# shellcheck shell=bash
# Runs, times and counts the steps of tests/run and .ci/run. A step NAME is the function step_NAME. It
# returns 0, 77 if it cannot run on this host, or another status if it has failed.
#
# Steps can run in parallel, so each one stores its results in the folder $logs:
#   NAME.log      the output of the step
#   NAME/         the output of each of its tests
#   NAME.result   passed, failed and skipped tests, and seconds
#   NAME.report   the details of failures and skips, which summarize() prints

logs=$PWD/run/tests
# shellcheck disable=SC2034 # Both scripts use it.
jobs=$(nproc)
mode=default # default, quick, thorough or full
only=()      # The steps of --only.
pattern=     # The argument of --test.
script=      # tests/run or .ci/run
report_lines=40

# cluster/local records the cluster that it started last in the file $QUORDER_POINTER. The tests use
# their own file, so that the user's file stays unchanged.
export QUORDER_POINTER=$logs/pointer
# Only root has these in its PATH.
export PATH=$PATH:/usr/sbin:/sbin

usage() {
    sed -n '2,/^set/p' "$script" | sed -n 's/^# \{0,1\}//p'
}

contains() { # word, list
    [[ " ${*:2} " == *" $1 "* ]]
}

read_options() { # script, its steps as one argument, options
    script=$1
    local steps=$2 name
    shift 2
    while (($# > 0)); do
        case $1 in
        --quick | --thorough | --full) mode=${1#--} ;;
        --help) usage && exit 0 ;;
        --test)
            pattern=${2:-}
            shift
            [[ -n $pattern ]] || { echo "$script: --test needs the name of a test" >&2 && exit 2; }
            ;;
        --only)
            while [[ $# -gt 1 && $2 != -* ]]; do
                only+=("$2")
                shift
            done
            ((${#only[@]} > 0)) || { echo "$script: --only needs one of: $steps" >&2 && exit 2; }
            ;;
        *) usage >&2 && exit 2 ;;
        esac
        shift
    done
    for name in "${only[@]}"; do
        contains "$name" "$steps" || { echo "$script: no step '$name'; there are: $steps" >&2 && exit 2; }
    done
    if [[ -n $pattern && ${#only[@]} -ne 1 ]]; then
        echo "$script: --test needs --only with one step" >&2
        exit 2
    fi
    # All runs make the same random choices, so that a new failure is caused by a change of the code, not
    # by chance. Only --full makes new ones.
    [[ $mode == full ]] || export QO_SEED=${QO_SEED:-1}
    mkdir -p "$logs"
    rm -f "$logs"/*.result
}

use_ccache() {
    if command -v ccache >/dev/null; then
        export CMAKE_C_COMPILER_LAUNCHER=ccache
        # Lets the quickstart's release build reuse most objects of the step `build`.
        export CCACHE_NOHASHDIR=1
    fi
}

# The gold linker links the hundreds of test programs in half the time.
configure() { # preset, further options
    local linker=()
    if command -v ld.gold >/dev/null; then
        linker=(-DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=gold)
    fi
    cmake --preset "$1" "${linker[@]}" "${@:2}"
}

# Prints a pattern for the tests of a build that ctest's options select, and that match --test.
select_tests() { # preset, options of ctest
    ctest --test-dir "build/$1" -N --fixture-exclude-any '.*' "${@:2}" | sed -n 's/^ *Test *#[0-9]*: //p' |
        grep -Ex -e "${pattern:-.*}" | paste -sd '|'
}

run_tests() { # preset, number of parallel tests, options of ctest that select the tests
    local names most=$((16 << 20))
    names=$(select_tests "$1" "${@:3}")
    [[ -n $names ]] || { echo "this step has no test ${pattern:+$pattern }in build/$1" && return 1; }
    ctest --test-dir "build/$1" -j "$2" -R "^($names)\$" --output-junit "$logs/$current.xml" \
        --test-output-size-passed $most --test-output-size-failed $most
}

# Runs one step, and prints the result of each of its tests.
step() { # name
    local current=$1 begin=$SECONDS status passed=0 failed=0 skipped=0
    local base=$logs/$1 repeat="$script --only $1"
    [[ $mode == full || $mode == thorough ]] && repeat="$script --$mode --only $1"
    rm -rf "${logs:?}/$1" "$base".{xml,report}
    echo "== $1"
    "step_$1" </dev/null 2>&1 | tee "$base.log" |
        sed -unE "/^ *[0-9]+\/[0-9]+ Test +#|^Installing [0-9]+ packages/s/^ */$1: /p"
    status=${PIPESTATUS[0]}
    if [[ -f $base.xml ]]; then
        read -r passed failed skipped < <(tests/support/results "$base" "$repeat") || failed=1
    fi
    if ((status != 0 && failed == 0)); then
        if ((status == 77)); then skipped=1; else failed=1; fi
        printf '\n-- %s: %s\n%s\nOutput: %s\nRepeat: %s\n' "$1" "$(verdict "$failed" "$skipped")" \
            "$(tail -n $report_lines "$base.log")" "$base.log" "$repeat" >>"$base.report"
    elif ((passed + failed + skipped == 0)); then
        passed=1
    fi
    echo "$passed $failed $skipped $((SECONDS - begin))" >"$base.result"
    echo "== $1: $(verdict "$failed" "$skipped") after $((SECONDS - begin)) s"
    ((failed == 0))
}

verdict() { # failed, skipped
    if (($1 > 0)); then
        echo FAILED
    elif (($2 > 0)); then
        echo SKIPPED
    else
        echo ok
    fi
}

# Runs steps one after another, even after a failure.
steps() {
    local name
    for name in "$@"; do
        step "$name"
    done
}

# Records that steps cannot run, because a step that they need has failed.
cancel() {
    local name
    for name in "$@"; do
        rm -f "$logs/$name.report"
        echo "0 0 1 0" >"$logs/$name.result"
    done
}

# Runs two functions at the same time. In a pipeline, unlike in the background, Ctrl-C ends both, and
# the tests do not inherit an ignored SIGINT.
in_parallel() {
    { "$1" >&3 3>&- | "$2" 3>&-; } 3>&1
}

# Prints the failures, the table and the totals. Returns 1 if a test has failed or, in CI, was skipped.
summarize() { # steps
    local name passed failed skipped seconds all=(0 0 0) rows=() row='%-12s %-8s %6s %6s %7s %7s'
    for name in "$@"; do
        # A step without a result was ended by a signal.
        read -r passed failed skipped seconds < <(cat "$logs/$name.result" 2>/dev/null || echo 0 1 0 0)
        [[ ! -f $logs/$name.report ]] || cat "$logs/$name.report"
        # shellcheck disable=SC2059
        rows+=("$(printf "$row" "$name" "$(verdict "$failed" "$skipped")" "$passed" "$failed" "$skipped" \
            "$seconds")")
        all=($((all[0] + passed)) $((all[1] + failed)) $((all[2] + skipped)))
    done
    echo
    # shellcheck disable=SC2059
    printf "$row\n" step result passed failed skipped seconds
    printf '%s\n' "${rows[@]}"
    echo "$script took $((SECONDS / 60)) min $((SECONDS % 60)) s. Some steps run at the same time."
    local status=$((all[1] > 0))
    if [[ ${CI:-} == true && ${all[2]} -gt 0 ]]; then
        echo "CI must run every test, so a skipped test fails this run."
        status=1
    fi
    echo "${all[0]} passed, ${all[1]} failed, ${all[2]} skipped"
    return $status
}
