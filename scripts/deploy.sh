#!/usr/bin/env bash
# Builds the images and deploys them with Docker Compose or Helm. See docs/deployment-guide.md.
set -euo pipefail

usage() {
  cat <<'END'
usage: scripts/deploy.sh COMMAND [OPTIONS]

commands:
  compose   build and start the Docker Compose cluster, and wait until it is healthy
  images    build the three images and push them; needs --repository and --tag
  install   install the Helm chart; needs --context, --repository and --tag
  upgrade   upgrade coordinators, storage nodes and gateways in turn; needs --context and --tag

options:
  --repository PREFIX   images are PREFIX/coordinator, PREFIX/storage-node and PREFIX/gateway
  --tag TAG             the images' tag
  --context NAME        the Kubernetes context
  --namespace NAME      default: hypercache
  --release NAME        default: hypercache
  --values FILE         chart values; may be repeated. An upgrade keeps the earlier values and applies these last
  --timeout DURATION    the time limit of each Helm step; default: 30m
  --dry-run             print the commands and run none
END
}

fail() {
  printf 'deploy.sh: %s (see --help)\n' "$1" >&2
  exit 2
}

# Prints a command, and runs it unless this is a dry run.
run() {
  local line
  line=$(printf ' %q' "$@")
  echo "+$line"
  if $dry_run; then return; fi
  command -v "$1" >/dev/null || fail "$1 is not installed"
  "$@"
}

needs() {
  local name
  for name; do [[ -n ${!name} ]] || fail "$action needs --$name"; done
}

run_helm() {
  run helm "$1" "$release" "$root/infra/helm" --kube-context "$context" --namespace "$namespace" \
    --wait --timeout "$timeout" "${@:2}"
}

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
action='' repository='' tag='' context='' namespace=hypercache release=hypercache timeout=30m dry_run=false
values=()

while (($# > 0)); do
  case $1 in
    -h | --help) usage && exit ;;
    --dry-run) dry_run=true ;;
    --repository | --tag | --context | --namespace | --release | --timeout | --values)
      [[ -n ${2-} && $2 != -* ]] || fail "$1 needs a value"
      if [[ $1 == --values ]]; then
        [[ -r $2 ]] || fail "cannot read $2"
        values+=(--values "$2")
      else
        printf -v "${1#--}" %s "$2"
      fi
      shift
      ;;
    compose | images | install | upgrade)
      [[ -z $action ]] || fail 'give one command'
      action=$1
      ;;
    *) fail "unknown argument $1" ;;
  esac
  shift
done

# Helm would read a comma as the start of another value.
[[ $tag =~ ^[A-Za-z0-9_.-]*$ ]] || fail '--tag may contain only letters, digits, "_", "." and "-"'
[[ $repository =~ ^[A-Za-z0-9_.:/-]*$ ]] || fail '--repository is not an image name'

case $action in
  compose)
    files=(--file "$root/docker-compose.yml")
    # --file would override the files that .env selects, and start a production setup without its logins.
    if [[ -f $root/.env && $(<"$root/.env") == *COMPOSE_FILE=* ]]; then
      cd "$root"
      files=(--project-directory "$root")
    fi
    run docker compose "${files[@]}" up --build --detach --wait
    ;;
  images)
    needs repository tag
    roles=(coordinator storage-node gateway)
    for role in "${roles[@]}"; do run docker build --target "$role" --tag "$repository/$role:$tag" "$root"; done
    for role in "${roles[@]}"; do run docker push "$repository/$role:$tag"; done
    ;;
  install)
    needs context repository tag
    run_helm install --create-namespace ${values[@]+"${values[@]}"} \
      --set-string "image.repository=$repository" --set-string "image.tag=$tag"
    ;;
  upgrade)
    needs context tag
    [[ -z $repository ]] || fail 'upgrade keeps the repository; change image.repository with Helm'
    # The chart's updater replaces the coordinators before the storage nodes. A step for each would restart the storage nodes
    # twice if the chart has changed too.
    run_helm upgrade --reset-then-reuse-values --set-string "coordinator.imageTag=$tag" --set-string "storage.imageTag=$tag"
    run_helm upgrade --reset-then-reuse-values ${values[@]+"${values[@]}"} --set-string "image.tag=$tag" \
      --set-string coordinator.imageTag= --set-string storage.imageTag= --set-string gateway.imageTag=
    ;;
  *) fail 'give a command' ;;
esac
