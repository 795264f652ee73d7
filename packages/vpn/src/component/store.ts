/** Keeps the server's record. Devices are part of their person's record, and end with it. */
import {
  fullNodeHolders,
  jsonCodec,
  openSharedKey,
  shareKey,
  SignedRecordStore,
} from '@mycelium/component/records'
import type { AbortOptions } from '@mycelium/interface'
import * as z from 'zod'
import { VPN_KEY } from '../constants.ts'
import { isDeviceSubnet } from '../core/addresses.ts'
import { createKeyPair } from '../key-pair.ts'
import type { Context } from './context.ts'

const purpose = 'key of the VPN server'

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

export class VpnStore extends SignedRecordStore<ServerRecord> {
  readonly #context: Context

  constructor(context: Context) {
    super(context, { codec: jsonCodec(schema) })
    this.#context = context
  }

  /** Returns a record with a new key. */
  newRecord(init: Pick<ServerRecord, 'endpoint' | 'subnet'>): ServerRecord {
    const { privateKey, publicKey } = createKeyPair()
    return this.#sealed({ version: 1, ...init, publicKey, copies: {} }, privateKey)
  }

  /** @throws {NotReadyError} the key has not been sealed for this node yet */
  privateKeyOf({ copies }: ServerRecord): string {
    const { membership, seed } = this.#context
    const key = openSharedKey({ purpose, copies }, { self: membership.node, seed }, 'the VPN')
    return Buffer.from(key).toString('base64')
  }

  /** Seals the key for new full nodes, and drops the copies of revoked ones. */
  async reseal(options: AbortOptions): Promise<void> {
    const { membership } = this.#context
    const isDue = ({ copies }: ServerRecord): boolean =>
      membership.node in copies &&
      fullNodeHolders(membership, copies).join() !== Object.keys(copies).join()
    const decide = (now: ServerRecord | undefined) =>
      now && isDue(now)
        ? { value: this.#sealed(now, this.privateKeyOf(now)) }
        : { value: now, isUnchanged: true }
    if (this.values.some(isDue)) await this.update(VPN_KEY, decide, options)
  }

  #sealed(record: ServerRecord, privateKey: string): ServerRecord {
    const holders = fullNodeHolders(this.#context.membership, record.copies)
    const copies = shareKey(Buffer.from(privateKey, 'base64'), { ...record, purpose }, holders)
    return { ...record, copies }
  }
}
