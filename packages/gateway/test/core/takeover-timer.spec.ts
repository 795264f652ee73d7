import { expect, it } from 'vitest'
import type { HostMessage } from '../../src/core/gateway-port.ts'
import { RebootTimer, TakeoverTimer } from '../../src/core/takeover-timer.ts'

const boot = (fencing: bigint): HostMessage => ({ type: 'activate', fencing, received: 0 })
const resume = (fencing: bigint) => ({ ...boot(fencing), from: { fencing: 1n, counter: 1 } })
const open = (fencing: bigint): HostMessage => ({ type: 'open', fencing })
const release = (fencing: bigint): HostMessage => ({
  type: 'release',
  fencing,
  checkpoint: 1,
  received: 0,
})

it.each([
  ['a takeover', [release(1n), release(1n), resume(2n), release(2n), release(2n)], [2]],
  ['one without a further standby', [release(1n), resume(2n), open(2n), release(2n)], [2]],
  ['two in a row', [release(1n), resume(2n), resume(3n), release(3n)], [3]],
  ['a deposed host', [release(1n), resume(2n), release(1n), release(2n)], [3]],
  ['a host that reconnects', [release(1n), boot(1n), release(1n)], []],
  ['a boot', [release(1n), boot(2n), open(2n)], []],
  ['output that is not held', [release(1n), open(1n), resume(2n), open(2n)], []],
])('measures %s', (_, messages, waits) => {
  const timer = new TakeoverTimer()
  expect([boot(1n), ...messages].flatMap((one, now) => timer.step(one, now) ?? [])).toEqual(waits)
})

const sent = (fencing: bigint) => ({ type: 'sent', fencing }) as HostMessage

it.each([
  [
    'a reboot after a takeover',
    [resume(2n), sent(2n), boot(3n), open(3n), sent(3n), sent(3n)],
    [3],
  ],
  ['a reboot that another host completes', [boot(2n), sent(1n), resume(3n), sent(3n)], [4]],
  ['no reboot', [resume(2n), sent(2n)], []],
])('measures the silence of %s', (_, messages, waits) => {
  const timer = new RebootTimer()
  const all = [boot(1n), sent(1n), ...messages]
  expect(all.flatMap((one, now) => timer.step(one, now) ?? [])).toEqual(waits)
})

it.each([
  ['the last sign of life, if the guest was idle', { aliveAt: 6_500 }, 1_000],
  ['the last release, if nothing later is known', { aliveAt: -Infinity }, 7_500],
  ['the first frame that was held', { aliveAt: 6_500, sentAt: 4_000 }, 3_500],
])('counts a takeover from %s', (_, times: { aliveAt: number; sentAt?: number }, waitedMs) => {
  const timer = new TakeoverTimer()
  for (const message of [boot(1n), sent(1n), release(1n)]) timer.step(message, 0)
  if (times.sentAt) timer.step(sent(1n), times.sentAt)
  timer.lost(times.aliveAt)
  timer.step(resume(2n), 7_400)
  expect(timer.step(release(2n), 7_500)).toBe(waitedMs)
})
