/** Sends and receives facts and their vectors, each as a series of frames that `end` closes. */
import { VECTOR_ENTRIES_PER_FRAME } from './constants.ts'
import type { FramedStream } from './framed-stream.ts'

export async function readVector(framed: FramedStream): Promise<ReadonlyMap<string, number>> {
  const vector = new Map<string, number>()
  for (;;) {
    const message = await framed.read('vector', 'end')
    if (message.kind === 'end') return vector
    for (const [issuer, number] of message.entries) vector.set(issuer, number)
  }
}

export async function writeVector(
  framed: FramedStream,
  vector: ReadonlyMap<string, number>,
): Promise<void> {
  const entries = [...vector]
  for (let index = 0; index < entries.length; index += VECTOR_ENTRIES_PER_FRAME) {
    const some = entries.slice(index, index + VECTOR_ENTRIES_PER_FRAME)
    await framed.write({ kind: 'vector', entries: some })
  }
  await framed.write({ kind: 'end' })
}

export async function readFacts(framed: FramedStream): Promise<readonly Uint8Array[]> {
  const facts: Uint8Array[] = []
  for (;;) {
    const message = await framed.read('fact', 'end')
    if (message.kind === 'end') return facts
    facts.push(message.envelope)
  }
}

export async function writeFacts(
  framed: FramedStream,
  facts: readonly Uint8Array[],
): Promise<void> {
  for (const envelope of facts) await framed.write({ kind: 'fact', envelope })
  await framed.write({ kind: 'end' })
}
