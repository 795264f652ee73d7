import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads'
import { expect, it, onTestFinished } from 'vitest'
import { OutputBatch } from '../../src/program/output-batch.ts'
import { createRing, readRing, type Report } from '../../src/program/report-ring.ts'
import { ThreadPort } from '../../src/program/thread-port.ts'
import { event, SNAPSHOT } from './kit/run.ts'

function connect(onWake: () => void) {
  const { port1: main, port2 } = new MessageChannel()
  const counter = (): Int32Array => new Int32Array(new SharedArrayBuffer(4))
  const link = { port: port2, ring: createRing(), pushCount: counter(), step: counter() }
  onTestFinished(() => main.close())
  return { main, link, port: new ThreadPort(link, onWake) }
}

it('wakes the main thread once for many writes, which that joins', () => {
  let wakeCount = 0
  const { link, port } = connect(() => wakeCount++)
  for (const offset of [0, 1, 2])
    port.emit({ type: 'data', stream: 1, offset, bytes: Uint8Array.of(offset) })
  const batch = new OutputBatch()
  for (const { stream, value, bytes } of readRing(link.ring))
    batch.add({ type: 'data', stream, offset: value, bytes })
  expect(batch.take()).toEqual([
    { type: 'data', stream: 1, offset: 0, bytes: Uint8Array.of(0, 1, 2) },
  ])
  expect(wakeCount).toBe(1)
})

it('waits for the main thread when the ring is full, and loses nothing', () => {
  const reports: Report[] = []
  const { link, main, port } = connect(() => reports.push(...readRing(link.ring)))
  for (let size = 0; size < 30_000; size++) port.resized(size)
  port.captured(Uint8Array.of(7))
  expect(reports.findIndex(({ value }, index) => value !== index)).toBe(30_000)
  expect(receiveMessageOnPort(main)?.message).toEqual({
    type: 'captured',
    snapshot: Uint8Array.of(7),
  })
})

it('reports a wait only when no input is queued, and marks when the program runs', () => {
  const { link, main, port } = connect(() => {
    main.postMessage([event('end', 0), SNAPSHOT])
    Atomics.add(link.pushCount, 0, 1)
  })
  port.resumed()
  expect(Atomics.load(link.step, 0) % 2).toBe(1)
  expect([port.take(5), port.take(6)]).toEqual([event('end', 0), SNAPSHOT])
  expect(Atomics.load(link.step, 0) % 2).toBe(0)
  expect(readRing(link.ring)).toMatchObject([
    { type: 'waiting', value: 5 },
    { type: 'taken' },
    { type: 'taken' },
  ])
})
