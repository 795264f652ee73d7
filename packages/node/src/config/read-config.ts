/** Loads a node's configuration and the third-party components that it names. */
import type { Paths, SettingValues } from '@mycelium/component'
import {
  type CommandContext,
  type ConfigSource,
  type NodeOptions,
  pathsOf,
} from '@mycelium/component/cli'
import { COMPONENTS } from '../components.ts'
import { BUILT_IN, Composition } from '../composition.ts'
import { ignoredFiles, readConfigFolder, readNodeDefaults } from './config-files.ts'
import {
  configIn,
  type EffectiveConfig,
  environmentSources,
  ignoredVariables,
  resolveConfig,
} from './config.ts'
import { networkSource, readLedger, type SettingsLedger } from './network-settings.ts'

/** The sources on this machine. The network's settings come between the two lists. */
export interface LocalSources {
  readonly defaults: readonly ConfigSource[]
  readonly overrides: readonly ConfigSource[]
}

/** A configuration, with what is needed to merge it again with other network settings. */
export interface LoadedConfig extends EffectiveConfig {
  readonly local: LocalSources
  readonly ledger: SettingsLedger
  readonly hidden: SettingValues
  /** A sentence for each part of the network's settings that has no effect. */
  readonly ignored: readonly string[]
}

/**
 * Merges the node's own defaults, the network's settings, files, the environment and flags, in that
 * order. An error names the invalid source, which is never the network's.
 */
export async function configOf(
  paths: Paths,
  flags: readonly ConfigSource[] = [],
): Promise<LoadedConfig> {
  const files = await readConfigFolder(paths.configFolder)
  const composition = await compose(paths, files)
  const variables = environmentSources(process.env, composition)
  const defaults = await readNodeDefaults(paths)
  const local = { defaults, overrides: [...files, ...variables, ...flags] }
  const { ledger, damage } = await readLedger(paths)
  const loaded = withLedger({ local, composition }, ledger)
  if (damage !== undefined) return { ...loaded, ignored: [damage] }
  if (Object.keys(ledger.good.values).length === 0) return loaded
  try {
    await checkConfig(loaded)
    return loaded
  } catch (error) {
    // A local change may conflict with the network's values, and local ones win.
    const without = { ...ledger, good: { revision: 0, values: {} } }
    const ignored = [`the network's settings are ignored: ${(error as Error).message}`]
    return { ...withLedger(loaded, without), ignored }
  }
}

/** Merges local sources with the network settings of a ledger. Throws like `resolveConfig`. */
export function withLedger(
  { local, composition }: Pick<LoadedConfig, 'local' | 'composition'>,
  ledger: SettingsLedger,
): LoadedConfig {
  const network = networkSource(ledger.good, composition)
  const effective = resolveConfig([...local.defaults, network, ...local.overrides], composition)
  const hidden = Object.entries(network.values).filter(
    ([key, value]) => JSON.stringify(value) !== JSON.stringify(effective.config[key]),
  )
  const { ignored } = network
  return { ...effective, local, ledger, hidden: Object.fromEntries(hidden), ignored }
}

/**
 * Loads the node's components. Rejects if a file cannot be read or a component cannot be loaded.
 */
export async function compositionOf(paths: Paths): Promise<Composition> {
  return await compose(paths, await readConfigFolder(paths.configFolder))
}

/** Loads the components that these sources and the environment name. */
export async function compose(paths: Paths, files: readonly ConfigSource[]): Promise<Composition> {
  const sources = [...files, ...environmentSources(process.env)]
  const specifiers = configIn(sources, ['components']).components
  if (specifiers.length === 0) return BUILT_IN
  const { importComponent } = await import('./foreign-components.ts')
  const foreign = specifiers.map((specifier) => importComponent(specifier, paths.configFolder))
  return new Composition([...COMPONENTS, ...(await Promise.all(foreign))])
}

/** Runs the checks that go beyond the schema of one key. Rejects with `ERR_NODE_USAGE`. */
export async function checkConfig(effective: EffectiveConfig): Promise<void> {
  const { checkConfigAddresses } = await import('./addresses.ts')
  checkConfigAddresses(effective)
  for (const settings of effective.composition.settings) settings.check?.(effective)
}

/** Returns a warning for each file or variable that looks like configuration but has no effect. */
export async function ignoredConfig(paths: Paths): Promise<readonly string[]> {
  // `configOf` reports an invalid configuration.
  const composition = await compositionOf(paths).catch(() => BUILT_IN)
  return [
    ...(await ignoredFiles(paths)),
    ...ignoredVariables(Object.keys(process.env), composition),
  ]
}

export async function warnOfIgnored(
  options: NodeOptions,
  { note }: Pick<CommandContext, 'note'>,
): Promise<void> {
  for (const line of await ignoredConfig(pathsOf(options))) note(`warning: ${line}`)
}
