import {
  type ConfigOf,
  type Configured,
  examine,
  type NodeCommands,
  type ResultOf,
  type SettingsShape,
  UsageError,
} from '@mycelium/component'
import { folded, numberOf, switchOf, unquoted } from '@mycelium/component/core'
import type * as z from 'zod'
import { BUILT_IN } from './composition.ts'
import type { NodeShape } from './settings.ts'
import type { Composition } from './composition.ts'

/** The settings of the node itself, and those of its components. */
export type NodeConfig = ConfigOf<NodeShape> & ConfigOf<SettingsShape>

/** Some values, and where they come from: a file's path, an environment variable, a flag. */
export interface ConfigSource {
  readonly name: string
  readonly values: unknown
}

export interface EffectiveConfig {
  readonly config: NodeConfig
  /** Of each key: who set it last. */
  readonly sources: Configured<NodeShape>['sources'] & Configured['sources']
  readonly composition: Composition
}

/**
 * Puts sources together, later ones over earlier ones, key by key. Keys may be spelt as
 * `log_level` too, and values be given as text.
 *
 * @throws {UsageError} a key is unknown or a value makes no sense; names source and key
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
    for (const [spelt, said] of Object.entries(values)) {
      const [key, schema] = settings.find(([one]) => folded(one) === folded(spelt)) ?? []
      if (key === undefined || schema === undefined) {
        const keys = settings.map(([one]) => one)
        throw new UsageError(`${name}: ${spelt}: no such key; there are ${keys.join(', ')}`)
      }
      if (said === undefined || said === null) continue // a key without anything behind it
      if (seen.has(key)) throw new UsageError(`${name}: ${spelt}: ${key} is there twice`)
      seen.add(key)
      const { separators } = composition.settings.find(({ shape }) => key in shape) ?? {}
      const value = valueOf(schema, said, separators?.[key])
      const { complaint } = examine(schema, value)
      if (complaint !== undefined) throw new UsageError(`${name}: ${key}: ${complaint}`)
      merged[key] = value
      origins[key] = name
    }
  }
  const config = Object.fromEntries(settings.map(([key, one]) => [key, one.parse(merged[key])]))
  const sources = Object.fromEntries(settings.map(([key]) => [key, origins[key] ?? 'default']))
  // SAFETY: every composition has the settings of the node itself.
  return { config, sources, composition } as EffectiveConfig
}

/** The key `components` alone: it says which other keys there are. Throws as `resolveConfig`. */
export function componentsIn(given: readonly ConfigSource[]): readonly string[] {
  const sources = given.map(({ name, values }) => {
    const entries = Object.entries(values ?? {}).filter(([key]) => folded(key) === 'components')
    return { name, values: Object.fromEntries(entries) }
  })
  return resolveConfig(sources).config.components
}

/** As `config show` tells them. */
export function valuesOf({
  config,
  sources,
}: EffectiveConfig): ResultOf<NodeCommands['config.show']>['values'] {
  return Object.entries(config).map(([key, value]) => ({ key, value, source: sources[key] ?? '' }))
}

/** `MYCELIUM_LOG_LEVEL` for `logLevel`. */
function variableOf(key: string): string {
  return `MYCELIUM_${key.replaceAll(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase()}`
}

/** One source for each variable that is set. */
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

/** A line for each variable that is nearly one of the configuration. */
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

/** What is no value of its type stays as it is, for the message. */
function valueOf(schema: z.ZodType, said: unknown, separator = /[,;\s]/): unknown {
  const standard = schema.parse(undefined)
  if (typeof standard === 'boolean' && typeof said === 'number') return switchOf(`${said}`) ?? said
  if (typeof said !== 'string') return said
  const text = unquoted(said)
  if (Array.isArray(standard)) return listOf(text, separator)
  if (typeof standard === 'boolean') return switchOf(text) ?? text
  if (typeof standard === 'number') return numberOf(text) ?? text
  // One of some words may be written in capitals.
  const isWord = !schema.safeParse(text).success && schema.safeParse(text.toLowerCase()).success
  return isWord ? text.toLowerCase() : text
}

/** Perhaps in brackets. */
function listOf(text: string, separator: RegExp): readonly string[] {
  const entries = text.replace(/^\[(.*)\]$/s, '$1').split(separator)
  return entries.map(unquoted).filter((entry) => entry !== '')
}
