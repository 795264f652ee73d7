import { closeSync, readSync } from 'node:fs'
import { Socket } from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, it, onTestFinished, vi } from 'vitest'
import { batchOf, wholeFrames } from '../src/core/frame-batch.ts'
import { PasstSocket } from '../src/passt-socket.ts'

/** Returns a batch of frames of the usual maximum size. */
const framesOf = (count: number): Buffer =>
  Buffer.from(batchOf(Array.from({ length: count }, (_, at) => new Uint8Array(1_514).fill(at))))

function open(): { readonly socket: PasstSocket; readonly delivered: Uint8Array[] } {
  const delivered: Uint8Array[] = []
  const socket = new PasstSocket((frames) => delivered.push(frames))
  onTestFinished(() => socket.close())
  return { socket, delivered }
}

it('takes a whole TCP window from passt at once', async ({ skip }) => {
  skip(process.geteuid?.() !== 0, 'only root can exceed net.core.wmem_max')
  const { socket, delivered } = open()
  const passt = new Socket({ fd: socket.descriptor })
  onTestFinished(() => void passt.destroy())
  const window = framesOf(4_300)
  passt.write(window)
  expect(passt.writableLength).toBe(0)
  await vi.waitFor(() => expect(window.equals(Buffer.concat(delivered))).toBe(true), 30_000)
})

it('lets no read of passt end within a frame, also if passt is slow', async () => {
  const { socket } = open()
  onTestFinished(() => closeSync(socket.descriptor))
  const sent = framesOf(1_000)
  socket.send(sent)
  const read = Buffer.alloc(sent.length)
  for (let at = 0; at < read.length; await nextTurn()) {
    at += readSync(socket.descriptor, read, { offset: at })
    expect(wholeFrames(read.subarray(0, at))).toBe(at)
  }
  expect(read.equals(sent)).toBe(true)
})
