/** Tests that a real daemon starts and stops its components on demand. */
import { ask } from '@mycelium/component'
import { LINGER_MS } from '@mycelium/component/host'
import { createSystemClock } from '@mycelium/fabric'
import type { Clock } from '@mycelium/interface'
import { expect, it, vi } from 'vitest'
import { must, Place } from './commands-kit.ts'

it('components start on a command, stop when unused, and start again', async () => {
  await using place = new Place()
  const at = ['--data-dir', place.path('n')]
  const real = createSystemClock()
  let skippedMs = 0
  const clock: Clock = {
    now: () => real.now() + skippedMs,
    unixMs: () => real.unixMs(),
    schedule: (time, callback) => real.schedule(time - skippedMs, callback),
  }
  await must('init', '--name', 'garden', ...at)
  const daemon = await place.start('n', { vms: false }, { clock })
  const running = async (): Promise<string> => {
    const { text } = await ask(daemon.socket, { method: 'GET', path: '/metrics' })
    return (text.match(/(?<=component=")(?:vms|images|endpoints|tasks)(?="\} 1)/g) ?? []).join()
  }
  const comesTo = (names: string): Promise<void> =>
    vi.waitFor(
      async () => {
        skippedMs += LINGER_MS
        expect(await running()).toBe(names)
      },
      { timeout: 60_000, interval: 200 },
    )

  for (const id of ['1', '2']) {
    await must('status', '--wait', ...at)
    expect(await running()).toBe('')
    expect(await must('vm', 'list', '-o', 'json', ...at)).toContain('"vms":[]')
    expect(await must('image', 'list', '-o', 'json', ...at)).toContain('"images":[]')
    await must('endpoint', 'open', 'web', '--listen', '127.0.0.1:0', ...at)
    expect(await running()).toBe('endpoints,images,vms')
    await comesTo('endpoints')
    await must('endpoint', 'close', id, ...at)
    await comesTo('')
  }
  await daemon[Symbol.asyncDispose]()
  const next = await place.start('n', { vms: false })
  expect(await running()).toBe('')
  await next[Symbol.asyncDispose]()

  // An orphaned disk that still has to be removed also starts the components.
  place.put('n/disks/old-1/blocks', '')
  await place.start('n', { vms: false })
  expect(await running()).toBe('images,vms')
})
