/** Opens a TAP interface and exchanges frames with the kernel. Run it in a network namespace. */
import { createSocket } from 'node:dgram'
import { networkInterfaces } from 'node:os'
import { openTap } from '../../src/index.ts'

const ARP = 0x0806
const PORT = 5_000

const tap = openTap({ name: 'test%d', address: '10.9.8.1/24', mtu: 1_280 })
const { name } = tap
const address = networkInterfaces()[name]?.find(({ family }) => family === 'IPv4')

/** Resolves with the first ARP frame. */
const asked = new Promise<Uint8Array>((resolve) => {
  tap.receive((frames) => {
    const view = new DataView(frames.buffer, frames.byteOffset, frames.byteLength)
    for (let at = 0; at < frames.length; at += 4 + view.getUint32(at)) {
      if (view.getUint16(at + 16) === ARP) resolve(frames.slice(at + 4, at + 4 + 42))
    }
  }, console.error)
})

/** Builds a length-prefixed frame to `mac`, with a datagram from 10.9.8.2 to our socket. */
function datagram(mac: Uint8Array, text: string): Uint8Array {
  const frame = Buffer.alloc(46 + text.length)
  frame.writeUInt32BE(42 + text.length)
  frame.set([...mac, 2, 0, 0, 0, 0, 2, 0x08, 0x00], 4)
  frame.set([0x45, 0, 0, 28 + text.length, 0, 0, 0, 0, 64, 17, 0, 0, 10, 9, 8, 2, 10, 9, 8, 1], 18)
  let sum = 0
  for (let at = 18; at < 38; at += 2) sum += frame.readUInt16BE(at)
  frame.writeUInt16BE(0xffff - (sum % 0xffff), 28)
  frame.writeUInt16BE(7, 38)
  frame.writeUInt16BE(PORT, 40)
  frame.writeUInt16BE(8 + text.length, 42)
  frame.write(text, 46)
  return frame
}

const socket = createSocket('udp4')
const answered = new Promise<string>((resolve) => {
  socket.on('message', (message) => resolve(message.toString()))
})
await new Promise<void>((resolve) => socket.bind(PORT, '10.9.8.1', resolve))
socket.send('hello', 7, '10.9.8.2')
const question = await asked
tap.send(datagram(question.subarray(6, 12), 'and back'))
const answer = await answered
socket.close()
tap.close()
tap.close()
tap.send(datagram(question.subarray(6, 12), 'too late'))
const isGone = networkInterfaces()[name] === undefined
const wanted = question.subarray(38).join('.')
console.log(JSON.stringify({ name, netmask: address?.netmask, wanted, answer, isGone }))
