packages: ['packages/*', native, scripts, test-support]
# What git gives to others is the root, and npm installs all that it depends on to build it: hence
# nothing. The tools of the other manifests are used from the root all the same.
publicHoistPattern:
  - '@changesets/cli'
  - '@types/node'
  - '@typescript/native'
  - '@vitest/coverage-v8'
  - dependency-cruiser
  - eslint
  - knip
  - node-linux-*
  - oxlint
  - oxlint-tsgolint
  - pnpm
  - prettier
  - publint
  - rolldown
  - tsup
  - typedoc
  - typescript
  - typescript-eslint
  - vitest
linkWorkspacePackages: true
# Engine checks are about the Node that runs the tools, not the one that started the install.
nodeVersion: 24.21.0
# An install script that is not listed makes the install fail. esbuild works without its own;
# pnpm's links its native program and downloads nothing. Of lz4 and xxhash-addon only the C sources
# are used, compiled into our own addon. That of protobufjs only warns.
allowBuilds: { esbuild: false, lz4: false, pnpm: true, protobufjs: false, xxhash-addon: false }
# scripts/with-node.sh installs what is missing; `pnpm exec` must not do it a second time.
verifyDepsBeforeRun: false
