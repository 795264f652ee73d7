import { expect, it } from 'vitest'
import { DnsStreams, RESENDS_MAX } from '../../src/core/dns-streams.ts'
import { readPacket } from '../../src/core/packet.ts'
import { ACK, FIN, readSegment, segmentFrame, SYN } from '../../src/core/tcp-segment.ts'

const ENDS = { from: { address: 2, port: 40_000 }, to: { address: 1, port: 53 } }
const segmentOf = (frame: Uint8Array) => readSegment(readPacket(frame)!)!

/** Asks a question, closes, and returns the frames of a response that needs several. */
function answered() {
  const streams = new DnsStreams()
  const send = (fields: Partial<Parameters<typeof segmentFrame>[1]>) =>
    streams.take(
      segmentOf(segmentFrame(ENDS, { flags: ACK, sequence: 1, window: 9_000, ...fields })),
    )
  send({ flags: SYN, sequence: 0 })
  const { queries = [] } = send({ flags: ACK | FIN, ack: 1, data: Uint8Array.of(0, 1, 7) })
  const response = Uint8Array.from({ length: 1_500 }, (_, at) => at)
  return { streams, send, frames: streams.answer(queries[0]!.stream, response) }
}

it('sends what is not acknowledged again, with its FIN', () => {
  const { streams, send, frames } = answered()
  expect(streams.resend()).toEqual([])
  expect(streams.resend()).toEqual(frames)
  send({ ack: segmentOf(frames[1]!).sequence })
  expect([streams.resend(), streams.resend()]).toEqual([[], frames.slice(1)])
  send({ ack: segmentOf(frames.at(-1)!).sequence + 1 })
  expect(streams.isWaiting).toBe(false)
})

it('gives up on a client that stays silent', () => {
  const { streams } = answered()
  const rounds = Array.from({ length: RESENDS_MAX + 3 }, () => streams.resend())
  expect(rounds.filter((frames) => frames.length > 0)).toHaveLength(RESENDS_MAX)
  expect(streams.isWaiting).toBe(false)
})
