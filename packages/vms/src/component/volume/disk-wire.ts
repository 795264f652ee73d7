/**
 * A host asks its daemon for the volume of its VM: one wish and one answer, as JSON, over a channel
 * of their own. The volume is served as long as that lasts, so a dead or frozen host keeps none.
 */
import * as z from 'zod'
import type { BulkChannel, NodeId } from '@mycelium/interface'

export const diskWish = z.object({
  /** Of the VM: a later one may have its name. */
  id: z.string(),
  /** Of the VM's lease. */
  ttlMs: z.int(),
  resume: z.int().exactOptional(),
  away: z
    .string()
    .transform((id) => id as NodeId)
    .exactOptional(),
})
export type DiskWish = z.output<typeof diskWish>

export const diskAnswer = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('served'),
    socketPath: z.string(),
    exportName: z.string(),
    continuity: z.int(),
  }),
  /** `isFinal`: asking again does not help. */
  z.object({ type: z.literal('refused'), why: z.string(), isFinal: z.boolean() }),
])
export type DiskAnswer = z.output<typeof diskAnswer>

export function encodeDiskMessage(message: DiskWish | DiskAnswer): Uint8Array {
  return Buffer.from(JSON.stringify(message))
}

/**
 * The one message of the other side. Rejects as the channel, and if it is no such message.
 * `ended` resolves with the channel's end, and never rejects.
 */
export async function receiveDiskMessage<Schema extends z.ZodType>(
  channel: BulkChannel,
  schema: Schema,
): Promise<{ readonly message: z.output<Schema>; readonly ended: Promise<void> }> {
  const messages = channel.receive()[Symbol.asyncIterator]()
  const first = await messages.next()
  if (first.done === true) throw new Error('the channel has ended')
  const message = schema.parse(JSON.parse(Buffer.from(first.value.bytes).toString()))
  const nothing = (): void => {}
  return { message, ended: messages.next().then(nothing, nothing) }
}
