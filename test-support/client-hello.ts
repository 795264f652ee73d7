/** Builds the first bytes of a TLS connection. */

export interface HelloInit {
  readonly name: string
  /** The size of an extension that comes before the name. */
  readonly paddingBytes?: number
  /** The most bytes in one record. */
  readonly recordBytes?: number
}

const vector = (bytes: readonly number[]): number[] => [bytes.length >> 8, bytes.length, ...bytes]

export function clientHello({ name, paddingBytes = 0, recordBytes = 16_384 }: HelloInit): Buffer {
  const padding = [0, 21, ...vector([...new Uint8Array(paddingBytes)])]
  const serverName = [0, 0, ...vector(vector([0, ...vector([...Buffer.from(name)])]))]
  const start = [3, 3, ...new Uint8Array(32), 0, ...vector([0x13, 1]), 1, 0]
  const message = [1, 0, ...vector([...start, ...vector([...padding, ...serverName])])]
  const records: number[] = []
  for (let at = 0; at < message.length; at += recordBytes)
    records.push(22, 3, 1, ...vector(message.slice(at, at + recordBytes)))
  return Buffer.from(records)
}
