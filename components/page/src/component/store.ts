/** The record of the page, which exists while the page is on. */
import { jsonCodec, SignedRecordStore } from '@mycelium/component/records'
import * as z from 'zod'
import type { Context } from './context.ts'

/** The schema is loose, so that an update preserves the fields of later versions. */
const schema = z.looseObject({
  version: z.literal(1),
  /** The certificates as PEM: that of each full node by its id, and `shared`. */
  certificates: z.record(z.string(), z.string()),
})

export type PageStore = SignedRecordStore<z.output<typeof schema>>

export const createStore = (context: Context): PageStore =>
  new SignedRecordStore(context, { codec: jsonCodec(schema), acceptsStale: true })
