/** Loads a node's configuration and the third-party components that it names. */
import type { Paths } from '@mycelium/component'
import { type CommandContext, type NodeOptions, pathsOf } from '@mycelium/component/cli'
import { COMPONENTS } from './components.ts'
import { BUILT_IN, Composition } from './composition.ts'
import { ignoredFiles, readConfigFolder, readNodeDefaults } from './config-files.ts'
import {
  componentsIn,
  type ConfigSource,
  type EffectiveConfig,
  environmentSources,
  ignoredVariables,
  resolveConfig,
} from './config.ts'

/**
 * Merges the node's own defaults, files, the environment and flags, in that order. An error names
 * the invalid source.
 */
export async function configOf(
  paths: Paths,
  flags: readonly ConfigSource[] = [],
): Promise<EffectiveConfig> {
  const files = await readConfigFolder(paths.configFolder)
  const composition = await compose(paths, files)
  const variables = environmentSources(process.env, composition)
  const defaults = await readNodeDefaults(paths)
  return resolveConfig([...defaults, ...files, ...variables, ...flags], composition)
}

/**
 * Loads the node's components. Rejects if a file cannot be read or a component cannot be loaded.
 */
export async function compositionOf(paths: Paths): Promise<Composition> {
  return await compose(paths, await readConfigFolder(paths.configFolder))
}

async function compose(paths: Paths, files: readonly ConfigSource[]): Promise<Composition> {
  const specifiers = componentsIn([...files, ...environmentSources(process.env)])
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
