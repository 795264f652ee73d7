/** Keeps the server's record. Devices are part of their person's record, and end with it. */
import { jsonCodec, SignedRecordStore } from '@mycelium/component/records'
import * as z from 'zod'
import { isDeviceSubnet } from '../core/addresses.ts'
import type { Context } from './context.ts'

const schema = z.looseObject({
  version: z.literal(1),
  endpoint: z.string(),
  subnet: z.string().refine(isDeviceSubnet),
  publicKey: z.string(),
  /** The private key, sealed for each full node. */
  copies: z.record(z.string(), z.string()),
  /** The address that the latest device got. */
  lastAddress: z.string().optional(),
})
export type ServerRecord = z.output<typeof schema>

export type VpnStore = SignedRecordStore<ServerRecord>

export function createStore(context: Context): VpnStore {
  return new SignedRecordStore(context, { codec: jsonCodec(schema) })
}
