#!/bin/sh
# npm runs this, twice, when somebody installs the command `mycelium` from git: in a clone of its
# own, of which it then packs what package.json names in `files`. pnpm runs it too, whenever it has
# set the checkout up: for that nothing is left to do.
set -eu
case ${npm_config_user_agent-} in pnpm/*) exit ;; esac
# `npm install --global` links the clone meanwhile to where it will unpack the package, and would
# overwrite what it reads (npm/cli#6984). The variable tells such a clone from a checkout.
link=${npm_config_global_prefix-}/lib/node_modules/mycelium
if [ -n "${_PACOTE_NO_PREPARE_-}" ] && [ -L "$link" ]; then rm "$link" && mkdir "$link"; fi
exec sh "${0%/*}/with-node.sh" --only-node scripts/build/take-node.ts
