/** This node's copy of the network's settings, which is one source of its configuration. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import {
  type NetworkSettings,
  type Paths,
  readStateFile,
  type Sharing,
  UsageError,
  writeStateFile,
} from '@mycelium/component'
import type { ConfigSource } from '@mycelium/component/cli'
import { folded, type TryLedger } from '@mycelium/component/core'
import * as z from 'zod'
import type { Composition } from '../composition.ts'
import { resolveConfig } from './config.ts'

export type SettingsLedger = TryLedger<NetworkSettings>

const NO_SETTINGS: SettingsLedger = { good: { revision: 0, values: {} } }

const ledgerSchema = z.lazy(() =>
  z.object({
    good: z.object({ revision: z.int().min(0), values: z.record(z.string(), z.unknown()) }),
    lastTry: z.object({ id: z.string(), failure: z.string().optional() }).optional(),
  }),
)

const pathIn = ({ dataFolder }: Paths): string => join(dataFolder, 'network-settings.json')

/** Reads the copy. One that is damaged counts as empty, because the network has the original. */
export async function readLedger(
  paths: Paths,
): Promise<{ readonly ledger: SettingsLedger; readonly damage?: string }> {
  // Opening the node reports a data directory that cannot be read.
  const bytes = await readStateFile(pathIn(paths)).catch(() => undefined)
  if (bytes === undefined) return { ledger: NO_SETTINGS }
  try {
    return { ledger: ledgerSchema.parse(JSON.parse(new TextDecoder().decode(bytes))) }
  } catch {
    const damage = `${pathIn(paths)} is damaged; the node takes the network's settings again`
    return { ledger: NO_SETTINGS, damage }
  }
}

export async function writeLedger(paths: Paths, ledger: SettingsLedger): Promise<void> {
  await writeStateFile(pathIn(paths), `${JSON.stringify(ledger)}\n`)
}

export async function removeLedger(paths: Paths): Promise<void> {
  await rm(pathIn(paths), { force: true })
}

/**
 * Finds a setting that the network may set, by any spelling of its key.
 *
 * @throws {UsageError} if there is no such setting, or it stays local
 */
export function sharedSetting(
  composition: Composition,
  spelling: string,
): { readonly key: string; readonly isPerNode: boolean } {
  const key = Object.keys(composition.shape).find((one) => folded(one) === folded(spelling))
  if (key === undefined) {
    throw new UsageError(`there is no setting ${spelling}`, { remedy: 'see mycelium config show' })
  }
  const sharing = sharingOf(composition, key)
  if (typeof sharing === 'string') return { key, isPerNode: sharing === 'node' }
  throw new UsageError(`${key} stays local, because ${sharing.localBecause}`, {
    remedy: 'set it in config.yaml on each machine',
  })
}

/** Returns whether the network may set a key. */
export function sharingOf({ settings }: Composition, key: string): Sharing {
  const declared = settings.find((one) => key in one.shape)?.sharing
  const sharing = typeof declared === 'string' ? declared : declared?.[key]
  return sharing ?? { localBecause: 'its component does not let the network set it' }
}

/**
 * Returns the values that this node accepts from the network, and a sentence for each other one.
 * The receiver checks too, so that a writer cannot set what stays local.
 */
export function networkSource(
  { revision, values }: NetworkSettings,
  composition: Composition,
): ConfigSource & {
  readonly values: Readonly<Record<string, unknown>>
  readonly ignored: readonly string[]
} {
  const name = `network (revision ${revision})`
  const accepted: Record<string, unknown> = {}
  const ignored: string[] = []
  for (const [spelling, value] of Object.entries(values)) {
    try {
      const { key } = sharedSetting(composition, spelling)
      accepted[key] = resolveConfig([{ name, values: { [key]: value } }], composition).config[key]
    } catch {
      ignored.push(`${spelling} is ignored: this version does not take that value from the network`)
    }
  }
  return { name, values: accepted, ignored }
}
