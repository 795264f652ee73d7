import {
  type ConfigOf,
  type Configured,
  examine,
  type NodeCommands,
  type ResultOf,
  type SettingsShape,
  type SettingValues,
  UsageError,
} from '@mycelium/component'
import type { ConfigSource } from '@mycelium/component/cli'
import { folded, numberOf, portDefaultsFor, switchOf, unquoted } from '@mycelium/component/core'
import type * as z from 'zod'
import { BUILT_IN, type Composition } from '../composition.ts'
import { NODE_SETTINGS, type NodeShape } from './settings.ts'

/** The settings of the node itself, and those of its components. */
export type NodeConfig = ConfigOf<NodeShape> & ConfigOf<SettingsShape>

/** The merged configuration, with the origin of each value. */
export interface EffectiveConfig {
  readonly config: NodeConfig
  /** The name of the source that set each key last. */
  readonly sources: Configured<NodeShape>['sources'] & Configured['sources']
  readonly composition: Composition
  /** The network's values that differ from a local one, which wins. */
  readonly hidden?: SettingValues
}

/**
 * Merges sources key by key; later sources override earlier ones. Keys may also be spelled like
 * `log_level`, and values may be given as strings.
 *
 * @throws {UsageError} if a key is unknown or a value is invalid; it names the source and the key
 */
export function resolveConfig(
  given: readonly ConfigSource[],
  composition: Composition = BUILT_IN,
): EffectiveConfig {
  const settings = Object.entries(composition.shape)
  const merged: Record<string, unknown> = {}
  const origins: Record<string, string> = {}
  for (const { name, values } of given) {
    if (values === undefined || values === null) continue // an empty file
    if (typeof values !== 'object' || Array.isArray(values)) {
      const how = typeof values === 'string' ? ', with a colon and a space, as logLevel: debug' : ''
      throw new UsageError(`${name}: must be a mapping of keys to values${how}`)
    }
    const seen = new Set<string>()
    for (const [spelt, raw] of Object.entries(values)) {
      const [key, schema] = settings.find(([one]) => folded(one) === folded(spelt)) ?? []
      if (key === undefined || schema === undefined) {
        const keys = settings.map(([one]) => one)
        throw new UsageError(`${name}: ${spelt}: no such key; there are ${keys.join(', ')}`)
      }
      if (raw === undefined || raw === null) continue // a key without a value
      if (seen.has(key)) throw new UsageError(`${name}: ${spelt}: ${key} is set twice`)
      seen.add(key)
      const { separators } = composition.settings.find(({ shape }) => key in shape) ?? {}
      const value = valueOf(schema, raw, separators?.[key])
      const { complaint } = examine(schema, value)
      if (complaint !== undefined) throw new UsageError(`${name}: ${key}: ${complaint}`)
      merged[key] = value
      origins[key] = name
    }
  }
  const config = Object.fromEntries(settings.map(([key, one]) => [key, one.parse(merged[key])]))
  // A component that the network has loaded is resolved without the settings of the node.
  if (composition.settings.includes(NODE_SETTINGS)) {
    const defaults = portDefaultsFor({ ...config, listen: config['listen'] as string[] })
    for (const [key, value] of Object.entries(defaults))
      if (key in config && !(key in origins)) config[key] = value
  }
  const sources = Object.fromEntries(settings.map(([key]) => [key, origins[key] ?? 'default']))
  // SAFETY: every composition has the settings of the node itself.
  return { config, sources, composition } as EffectiveConfig
}

/** Resolves only some of the node's own keys, and ignores others. Throws like `resolveConfig`. */
export function configIn<Key extends keyof NodeShape>(
  given: readonly ConfigSource[],
  keys: readonly Key[],
): Pick<ConfigOf<NodeShape>, Key> {
  const wanted = keys.map((key) => folded(key))
  const sources = given.map(({ name, values }) => {
    const entries = Object.entries(values ?? {}).filter(([key]) => wanted.includes(folded(key)))
    return { name, values: Object.fromEntries(entries) }
  })
  return resolveConfig(sources).config
}

/** Lists the values and their sources for `config show`. */
export function valuesOf({
  config,
  sources,
  hidden = {},
}: EffectiveConfig): ResultOf<NodeCommands['config.show']>['values'] {
  return Object.entries(config).map(([key, value]) => ({
    key,
    value,
    source: sources[key] ?? '',
    ...(key in hidden && { hides: hidden[key] }),
  }))
}

/** Returns a key's environment variable, such as `MYCELIUM_LOG_LEVEL` for `logLevel`. */
export function variableOf(key: string): string {
  return `MYCELIUM_${key.replaceAll(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase()}`
}

/** Returns one source for each configuration variable that is set. */
export function environmentSources(
  environment: Readonly<Record<string, string | undefined>>,
  { shape }: Composition = BUILT_IN,
): ConfigSource[] {
  return Object.keys(shape).flatMap((key) => {
    const name = variableOf(key)
    const text = environment[name]
    return text === undefined ? [] : [{ name, values: { [key]: unquoted(text) } }]
  })
}

/** Returns a warning for each variable that looks like a misspelled configuration variable. */
export function ignoredVariables(
  names: readonly string[],
  { shape }: Composition,
): readonly string[] {
  const known = [...Object.keys(shape), 'dataDir', 'configDir'].map(variableOf)
  return names.flatMap((name) => {
    const meant = known.find((one) => one !== name && folded(one) === folded(name))
    return meant === undefined ? [] : [`${name} is ignored: the variable is ${meant}`]
  })
}

/** Converts a value to the type of its setting. An invalid one is kept for the error message. */
function valueOf(schema: z.ZodType, raw: unknown, separator = /[,;\s]/): unknown {
  const standard = schema.parse(undefined)
  if (typeof standard === 'boolean' && typeof raw === 'number') return switchOf(`${raw}`) ?? raw
  if (typeof raw !== 'string') return raw
  const text = unquoted(raw)
  if (Array.isArray(standard)) return listOf(text, separator)
  if (typeof standard === 'boolean') return switchOf(text) ?? text
  if (typeof standard === 'number') return numberOf(text) ?? text
  // Enum values are case-insensitive.
  const isWord = !schema.safeParse(text).success && schema.safeParse(text.toLowerCase()).success
  return isWord ? text.toLowerCase() : text
}

/** Splits a list, which may be enclosed in brackets. */
function listOf(text: string, separator: RegExp): readonly string[] {
  const entries = text.replace(/^\[(.*)\]$/s, '$1').split(separator)
  return entries.map(unquoted).filter((entry) => entry !== '')
}
