/** What the commands that prepare a machine may use of this program. */
import type { LocalNode } from '@mycelium/component/cli'
import { exitCodeOf } from '@mycelium/component/host'
import { BUILT_IN } from '../composition.ts'
import { writeNodeDefaults } from '../config/config-files.ts'
import { configIn, environmentSources } from '../config/config.ts'
import { compositionOf, configOf, ignoredConfig } from '../config/read-config.ts'
import { trustedKeysOf } from '../config/trusted-keys.ts'
import { serviceCommand } from '../launch.ts'
import { PACKAGE_URL, version } from '../version.ts'

export const LOCAL_NODE: LocalNode = {
  packageUrl: PACKAGE_URL,
  serviceCommand,
  configOf: async (paths, flags) => (await configOf(paths, flags?.sources)).config,
  configuredPaths: async (paths) => {
    const { composition, config } = await configOf(paths)
    return composition.settings.flatMap((one) => one.pathsIn?.(config) ?? [])
  },
  configuredVariables: async (paths) =>
    environmentSources(process.env, await compositionOf(paths)).map(({ name }) => name),
  ignoredConfig,
  writeDefaults: writeNodeDefaults,
  trustedKeysOf,
  parseReleaseKeys: (name, releaseKeys) =>
    configIn([{ name, values: { releaseKeys } }], ['releaseKeys']).releaseKeys,
  adviceOf: async (paths, status) => {
    const { components } = await compositionOf(paths)
    return components.flatMap((component) => component.status?.advice?.(status) ?? [])
  },
  exitCodeOf: (error) => exitCodeOf(error, BUILT_IN),
  run: async ({ paths, flags, signal }, onStarted) => {
    const effective = await configOf(paths, flags?.sources)
    const { runNode } = await import('../daemon/run-node.ts')
    const init = { paths, effective, version: version(), args: flags?.args ?? [] }
    await runNode(init, { signal }, onStarted)
  },
}
