/** Tests the VNC server of a real QEMU that runs only SeaBIOS. QEMU's trace shows the input. */
import { once } from 'node:events'
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, utimesSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { prepareFirmware } from '@mycelium/images'
import { NOT_X86 } from '@mycelium/test-support/counting-system'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { probeQemu } from '../../src/qemu/probe.ts'
import { VIEWERS_MAX } from '../../src/qemu/screen.ts'
import { qemuUser } from '../../src/qemu/user.ts'
import { makeGuest } from './guest-harness.ts'

const PATIENCE = { timeout: 30_000, interval: 25 }

async function start() {
  const folder = mkdtempSync(join(tmpdir(), 'screen-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  chmodSync(folder, 0o777) // QEMU runs as another user
  const [log, user] = [join(folder, 'log'), qemuUser('tcg')]
  const deviceArguments = ['-d', 'trace:input_event_key_qcode', '-D', log]
  const guest = await makeGuest(
    { probe: await probeQemu(), image: await prepareFirmware('bios') },
    { ...(user && { user }), machine: { firmware: 'bios', deviceArguments } },
  )
  onTestFinished(() => guest[Symbol.asyncDispose]() as Promise<void>)
  await guest.qemu.start()
  await guest.qemu.cont()
  return {
    qemu: guest.qemu,
    keys: () =>
      readFileSync(log, 'utf8')
        .match(/(?<=down )\d/g)
        ?.join(''),
  }
}

describe.skipIf(NOT_X86)(`a screen${NOT_X86}`, () => {
  it('loses no key to checkpoints, and releases the keys of a viewer that leaves', async () => {
    const { qemu, keys } = await start()
    const viewer = (await qemu.openScreen()).resume()
    viewer.write('RFB 003.008\n\x01\x01')
    const states = `${'10'.repeat(shortOrLong(10, 250))}1`
    const setKey = (at: number) =>
      new Promise((done) => viewer.write(Uint8Array.of(4, 1 - (at % 2), 0, 0, 0, 0, 0, 97), done))
    for (let at = 0; at < states.length; at++) {
      const before = at % 3 > 0 ? setKey(at) : undefined
      await qemu.stopAndSaveState().state
      const written = before ?? setKey(at)
      await qemu.qmp.execute('query-status')
      await Promise.all([qemu.cont(), written])
      // QEMU passes on one key in 10 ms of the guest's time, and its queue is bounded.
      await vi.waitFor(() => expect(keys()?.length).toBe(at + 1), PATIENCE)
    }
    await qemu.stopAndSaveState().state
    viewer.destroy()
    await qemu.cont()
    await vi.waitFor(() => expect(keys()).toBe(`${states}0`), PATIENCE)
  })

  it('has no path, holds its output, and limits its viewers', async () => {
    const { qemu } = await start()
    const stale = mkdtempSync('/dev/shm/mycelium-screen-')
    utimesSync(stale, 0, 0)
    const held = Promise.withResolvers<() => void>()
    const viewer = await qemu.openScreen(held.resolve)
    const release = await held.promise
    expect(viewer.read()).toBeNull()
    release()
    expect(String(viewer.read())).toBe('RFB 003.008\n')
    const execute = qemu.qmp.execute.bind(qemu.qmp) as (name: string) => Promise<unknown>
    const { service } = (await execute('query-vnc')) as { service: string }
    expect([dirname(service), stale].filter(existsSync)).toEqual([])
    for (let count = 1; count < VIEWERS_MAX; count++) await qemu.openScreen()
    await expect(qemu.openScreen()).rejects.toThrow('at most 8')
    await once(viewer.end(), 'close')
    await Promise.all([once(await qemu.openScreen(), 'close'), qemu.stop()])
  })
})
