#!/usr/bin/env bash
# Calls the orchestrator-compatible API as operators' scripts do: GET requests by curl, JSON read by jq.
#
#   orchestrator-api.sh -c COMMAND [-alias ALIAS] [-i HOST:PORT] [-hostname HINT] [-path PATH]
#
# Environment: ORCHESTRATOR_API, URLs of the nodes separated by spaces; ORCHESTRATOR_AUTH_USER and
# ORCHESTRATOR_AUTH_PASSWORD for basic authentication. On failure it prints one line to stderr and exits with 1.
set -uf -o pipefail

curl="${CURL:-curl}"
jq="${JQ:-jq}"
read -r -a nodes <<<"${ORCHESTRATOR_API:-http://127.0.0.1:3000}"
login=()
if [ -n "${ORCHESTRATOR_AUTH_USER:-}" ]; then
  login=(--basic --user "$ORCHESTRATOR_AUTH_USER:${ORCHESTRATOR_AUTH_PASSWORD:-}")
fi

command='' alias='' instance='' hostname='' path=''
while [ "$#" -gt 1 ]; do
  case "$1" in
    -c) command="$2" ;;
    -alias) alias="$2" ;;
    -i) instance="$2" ;;
    -hostname) hostname="$2" ;;
    -path) path="$2" ;;
    *) break ;;
  esac
  shift 2
done

fail() {
  printf '%s\n' "$*" >&2
  exit 1
}

[ "$#" -eq 0 ] || fail "unknown argument: $1"

# --- choice of the node -------------------------------------------------------------------------------------------

api_url() {
  local url="${1%/}"
  printf '%s/api\n' "${url%/api}"
}

# The timeout limits the delay by a node that hangs to two seconds.
is_ok() {
  [ "$("$curl" -s -m 2 -o /dev/null -w '%{http_code}' ${login[@]+"${login[@]}"} "$1")" = 200 ]
}

# Uses a single node without a check; of several, the leader, or else one that can reach the leader.
choose_node() {
  local check each
  chosen="$(api_url "${nodes[0]}")"
  [ "${#nodes[@]}" -gt 1 ] || return 0
  for check in leader-check routed-leader-check; do
    for each in "${nodes[@]}"; do
      chosen="$(api_url "$each")"
      if is_ok "$chosen/$check"; then return 0; fi
    done
  done
  fail "no leader among ${nodes[*]}"
}

# --- requests -----------------------------------------------------------------------------------------------------

# Retries until the response is JSON, writes included.
fetch() {
  local pause
  for pause in 0.1 0.2 0.5 0; do
    if response="$("$curl" -s -m 10 ${login[@]+"${login[@]}"} "$chosen/$1" | "$jq" .)"; then return 0; fi
    sleep "$pause"
  done
  fail "no response from $chosen"
}

is_error() { "$jq" -e 'type == "object" and .Code == "ERROR"' <<<"$response" >/dev/null; }

get() {
  fetch "$1"
  if is_error; then fail "$("$jq" -r .Message <<<"$response")"; fi
}

show() { "$jq" -r "$1" <<<"$response"; }

require() { [ -n "$2" ] || fail "$command needs $1"; }

# Puts the hint into the path without encoding it.
get_of_cluster() {
  local hint="${alias:-$instance}"
  require "-alias or -i" "$hint"
  get "$1/$hint"
}

get_from_leader() {
  get raft-state
  [ "$(show .)" = Leader ] || fail "$chosen is not the leader"
  get "$1"
}

print_response() {
  require -path "$path"
  fetch "$path"
  # without quotes: prints it on one line
  # shellcheck disable=SC2086
  echo $response
  if is_error; then exit 1; fi
}

# --- commands -----------------------------------------------------------------------------------------------------

address='.Key | .Hostname + ":" + (.Port | tostring)'

choose_node
case "$command" in
  which-api) echo "$chosen" ;;
  api) print_response ;;
  submit-masters-to-kv-stores) get "$command/$alias" && show '.Details[] | .Key + ":" + .Value' ;;
  raft-leader) get_from_leader raft-leader && show . ;;
  raft-leader-hostname) get_from_leader status && show .Details.Hostname ;;
  raft-health) get raft-health && show . ;;
  raft-elect-leader)
    require -hostname "$hostname"
    get_from_leader "raft-yield-hint/$hostname" && show .Details
    ;;
  clusters) get clusters-info && show '.[].ClusterName' ;;
  clusters-alias) get clusters-info && show '.[] | .ClusterName + "," + .ClusterAlias' ;;
  all-clusters-masters) get masters && show ".[] | $address" ;;
  which-cluster) get_of_cluster cluster-info && show .ClusterName ;;
  which-cluster-alias) get_of_cluster cluster-info && show .ClusterAlias ;;
  which-cluster-master) get_of_cluster master && show .ClusterName ;;
  which-cluster-instances) get_of_cluster cluster && show ".[] | $address" ;;
  set-cluster-alias)
    require -i "$instance"
    get "set-cluster-alias/$instance?alias=$alias" && show .Message
    ;;
  forget-cluster) get_of_cluster forget-cluster ;;
  *) fail "unknown command: $command" ;;
esac
