/** A client for the etcd calls that a Kubernetes API server makes. It never retries. */
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from 'node:http2'
import type { Credentials } from '@mycelium/etcd'
import { bool, bytes, int64, type Message, message, type ReadOf, string } from '@mycelium/grpc'

const Key = message({ key: [1, string] })
const Header = message({ revision: [3, int64] })
const KeyValue = message({ key: [1, string], revision: [3, int64], value: [5, bytes] })
const RangeResponse = message({ kvs: [2, KeyValue, 'repeated'] })
const Op = message({
  get: [1, Key],
  put: [2, message({ key: [1, string], value: [2, bytes] })],
  delete: [3, Key],
})
const Compare = message({
  target: [2, int64],
  key: [3, string],
  revision: [6, int64],
  value: [7, bytes],
})
const TxnRequest = message({
  compare: [1, Compare, 'repeated'],
  success: [2, Op, 'repeated'],
  failure: [3, Op, 'repeated'],
})
const TxnResponse = message({ header: [1, Header], succeeded: [2, bool] })
const WatchRequest = message({
  create: [1, message({ key: [1, string], end: [2, string], from: [3, int64], prev: [6, bool] })],
})
const WatchResponse = message({ events: [11, message({ kv: [2, KeyValue] }), 'repeated'] })

const TARGETS = { revision: 2, value: 3 }
const HEAD_BYTES = 5

export type WatchEvents = ReadOf<typeof WatchResponse>['events']

export interface Change {
  readonly key: string
  /** The new value. If it is absent, the key is deleted. */
  readonly value?: Uint8Array
  /** The precondition. A revision of 0 means that the key must not exist. */
  readonly expected?: { readonly revision: number } | { readonly value: Uint8Array }
}

export class EtcdConnection implements Disposable {
  readonly session: ClientHttp2Session

  constructor(url: string, credentials: Credentials) {
    this.session = connect(url, { ...credentials, settings: { initialWindowSize: 2 ** 20 } })
    this.session.on('connect', () => this.session.setLocalWindowSize(2 ** 24))
    this.session.on('error', () => {}) // its calls fail
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    return RangeResponse.decode(await this.#call('KV/Range', Key, { key })).kvs[0]?.value
  }

  /** @returns the new revision, or `undefined` if the precondition failed */
  async change({ key, value, expected }: Change): Promise<number | undefined> {
    const target = expected && 'value' in expected ? TARGETS.value : TARGETS.revision
    const request = {
      compare: expected ? [{ key, target, ...expected }] : [],
      success: [value ? { put: { key, value } } : { delete: { key } }],
      failure: [{ get: { key } }],
    }
    const { succeeded, header } = TxnResponse.decode(
      await this.#call('KV/Txn', TxnRequest, request),
    )
    return succeeded ? header?.revision : undefined
  }

  /** Watches the keys that start with `/`. An empty list of events signals that it has started. */
  watch(from: number, tell: (events: WatchEvents) => void): ClientHttp2Stream {
    const stream = this.#open('Watch/Watch', (one) => tell(WatchResponse.decode(one).events))
    stream.write(frameOf(WatchRequest, { create: { key: '/', end: '0', from, prev: true } }))
    return stream
  }

  #call<Request>(name: string, type: Message<unknown, Request>, request: Request): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      let response: Buffer | undefined
      this.#open(name, (one) => (response = one))
        .on('close', () => (response ? resolve(response) : reject(new Error(`${name} failed`))))
        .end(frameOf(type, request))
    })
  }

  #open(name: string, take: (response: Buffer) => void): ClientHttp2Stream {
    const stream = this.session.request({
      ':method': 'POST',
      ':path': `/etcdserverpb.${name}`,
      'content-type': 'application/grpc',
      te: 'trailers',
    })
    let rest: Buffer = Buffer.of()
    stream.on('error', () => {}) // it is closed then
    return stream.on('data', (chunk: Buffer) => {
      rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk])
      while (rest.length >= HEAD_BYTES && rest.length >= HEAD_BYTES + rest.readUInt32BE(1)) {
        const end = HEAD_BYTES + rest.readUInt32BE(1)
        take(rest.subarray(HEAD_BYTES, end))
        rest = rest.subarray(end)
      }
    })
  }

  [Symbol.dispose](): void {
    this.session.destroy()
  }
}

function frameOf<Value>(type: Message<unknown, Value>, value: Value): Buffer {
  const frame = type.encode(value, HEAD_BYTES).fill(0, 0, 1)
  frame.writeUInt32BE(frame.length - HEAD_BYTES, 1)
  return frame
}
