#!/bin/sh
# Builds the package's files before it is packed.
set -eu
case ${npm_config_user_agent-} in
  pnpm/*) exec sh "${0%/*}/with-node.sh" --eval '' ;;
esac
pnpm=$(sed -n 's/.*"pnpm": "\(.*\)".*/\1/p' "${0%/*}/package.json")
echo "pnpm packs this, because npm leaves workspace: in it; try: npx pnpm@$pnpm pack" >&2
exit 1
