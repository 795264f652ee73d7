/** The file in which a daemon leaves the costs of its VMs to the next one. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { readStateFile, writeStateFile } from '@mycelium/component'
import { jsonCodec } from '@mycelium/component/records'
import * as z from 'zod'
import type { CostSlot } from '../../core/costs/cost-history.ts'
import { costSlots } from '../../schemas/costs.ts'

/** The slots of each VM, by its id. */
export type SavedCosts = Readonly<Record<string, readonly CostSlot[]>>

const CODEC = jsonCodec<{ readonly version: 1; readonly vms: SavedCosts }>(
  z.object({ version: z.literal(1), vms: z.record(z.string(), costSlots) }),
)

const pathIn = (dataFolder: string): string => join(dataFolder, 'vm-costs.json')

/** A file that is missing or damaged counts as empty. */
export async function readCosts(dataFolder: string): Promise<SavedCosts> {
  const bytes = await readStateFile(pathIn(dataFolder))
  return (bytes && CODEC.decode(bytes, 'costs')?.vms) ?? {}
}

export async function writeCosts(dataFolder: string, vms: SavedCosts): Promise<void> {
  if (Object.keys(vms).length === 0) await rm(pathIn(dataFolder), { force: true })
  else await writeStateFile(pathIn(dataFolder), CODEC.encode({ version: 1, vms }))
}
