/** The promotion of this node, in a file of its own so that it is known without the network. */
import { join } from 'node:path'
import { readStateFile, writeStateFile } from '@mycelium/component'
import { jsonCodec } from '@mycelium/component/records'
import { DEFAULT_PROMOTION, type PromotionState } from '@mycelium/fabric'
import type { Logger } from '@mycelium/interface'
import * as z from 'zod'

const FILE = 'promotion.json'

type Stored = Pick<PromotionState, 'isPromoted' | 'by'>

const codec = jsonCodec<Stored>(
  z.object({ isPromoted: z.boolean(), by: z.enum(['default', 'command', 'thresholds']) }),
)

/** Reads the stored promotion. Without a valid file, nothing has been decided. */
export async function readPromotion(folder: string, logger: Logger): Promise<PromotionState> {
  const path = join(folder, FILE)
  const bytes = await readStateFile(path)
  const stored = bytes && codec.decode(bytes, FILE)
  if (bytes && !stored)
    logger.log('warn', 'a damaged file is dropped', { why: `${path} is damaged` })
  return { ...DEFAULT_PROMOTION, ...stored }
}

export async function writePromotion(folder: string, { isPromoted, by }: Stored): Promise<void> {
  await writeStateFile(join(folder, FILE), codec.encode({ isPromoted, by }))
}
