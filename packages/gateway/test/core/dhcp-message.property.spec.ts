import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { dhcpFrame, readDhcpReply } from '../../src/core/dhcp-message.ts'
import { CLIENT, readSent, replyBytes, secondsOption, serverFrame } from '../dhcp-frames.ts'

const uint32 = fc.integer({ min: 0, max: 0xffff_ffff })
const ACK = [53, 1, 5]

it('finds an option however it is split, padded and spread over the three fields', async () => {
  const cut = fc.integer({ min: 0, max: 4 })
  await fc.assert(
    fc.property(uint32, uint32, cut, cut, (xid, seconds, one, other) => {
      const value = secondsOption(51, seconds).slice(2)
      const [first, second] = [Math.min(one, other), Math.max(one, other)]
      const part = (from: number, to: number) => [0, 51, to - from, ...value.slice(from, to), 255]
      const options = [...ACK, 52, 1, 3, ...part(0, first)]
      const reply = { xid, options, file: part(first, second), sname: part(second, 4) }
      const read = readDhcpReply(serverFrame(replyBytes(reply)))
      expect(read).toMatchObject({ type: 'ack', xid, leaseSeconds: seconds })
    }),
  )
})

it('reads no other value from a truncated message', async () => {
  await fc.assert(
    fc.property(uint32, fc.integer({ min: 0, max: 248 }), (seconds, length) => {
      const bytes = replyBytes({ xid: 1, options: [...ACK, ...secondsOption(51, seconds)] })
      const read = readDhcpReply(serverFrame(bytes.subarray(0, length)))
      expect(read?.leaseSeconds).toBeUndefined()
      expect(read !== undefined).toBe(length === 243)
    }),
  )
})

it('does not throw, whatever is changed in a frame', async () => {
  const changes = fc.array(fc.tuple(fc.nat(299), fc.nat(255)), { maxLength: 40 })
  await fc.assert(
    fc.property(changes, fc.nat(400), (bytes, length) => {
      const options = [...ACK, 52, 1, 3, ...secondsOption(51, 60), ...secondsOption(54, 1)]
      const frame = serverFrame(replyBytes({ xid: 1, options }))
      for (const [at, byte] of bytes) frame[at] = byte
      expect(() => [frame, frame.subarray(0, length)].map(readDhcpReply)).not.toThrow()
    }),
  )
})

it('writes requests that a server can read, and that no client takes for a reply', async () => {
  const name = fc.stringMatching(/^[a-z][a-z0-9-]{0,62}$/)
  await fc.assert(
    fc.property(uint32, name, fc.ipV4(), (xid, hostName, requested) => {
      const frame = dhcpFrame({ ...CLIENT, hostName }, { type: 'discover', xid, requested })
      const sent = readSent(frame)
      expect(sent).toMatchObject({ xid, line: `discover for ${requested}` })
      expect(String(sent.options.get(12))).toBe(hostName)
      expect(frame.length).toBeGreaterThanOrEqual(42 + 300)
      expect(readDhcpReply(frame)).toBeUndefined()
    }),
  )
})
