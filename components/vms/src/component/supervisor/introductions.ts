import { PeerRequest } from '@mycelium/component/peers'

interface Introduction {
  readonly vm: string
  readonly question: Uint8Array
}

/** The request with which a VM's host process asks another how to open a channel to it. */
export const INTRODUCTIONS = new PeerRequest<Introduction, Uint8Array>({
  name: 'vm-links',
  summary: 'ask how to open a channel to the host process of a VM',
  callers: 'members',
  request: {
    encode: ({ vm, question }: Introduction) =>
      Buffer.concat([Uint8Array.of(Buffer.byteLength(vm)), Buffer.from(vm), question]),
    decode: (bytes: Uint8Array) => {
      const end = 1 + (bytes[0] ?? 0)
      return { vm: Buffer.from(bytes.subarray(1, end)).toString(), question: bytes.subarray(end) }
    },
  },
  response: { encode: (bytes: Uint8Array) => bytes, decode: (bytes: Uint8Array) => bytes },
  timeoutMs: 30_000,
})
