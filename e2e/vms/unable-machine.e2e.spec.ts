/** Tests real daemons whose QEMUs are incompatible, although they report the same properties. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, closeSync, openSync, renameSync, writeSync } from 'node:fs'
import { basename } from 'node:path'
import type { CommandResult } from '@mycelium/drills/testing'
import { probeQemu } from '@mycelium/endophyte'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { expect, it, onTestFinished, vi } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'
import { killAll, survivors, withEnvironment } from '../../packages/node/test/process-family.ts'

const PATIENCE = { timeout: 120_000, interval: 200 }
/** The timeout for the whole test, which may have to build the guest image first. */
const TEST_MS_MAX = 400_000
const ONE_MORE = '-device virtio-rng-pci'

type Vm = CommandResult<'vm.show'>['vm']

/** Writes to the RAM under the VGA window, which no guest uses. QEMU's descriptor 6 is its RAM. */
function damageMemory(qemuPid: number | undefined): void {
  const fd = openSync(`/proc/${qemuPid}/fd/6`, 'r+')
  writeSync(fd, 'damage', 0xa_0000)
  closeSync(fd)
}

// In CI, guest-trial.node.spec.ts has such QEMUs, without daemons.
it.skipIf(ONLY_LONG)(
  `a machine that cannot load a guest is reported, and is no standby until updated${ONLY_LONG}`,
  { timeout: TEST_MS_MAX },
  async () => {
    const place = new Place()
    chmodSync(place.folder, 0o711) // under root, QEMU runs as another user
    onTestFinished(async () => {
      const hosts = withEnvironment(`PATH=${place.folder}`)
      killAll(hosts)
      await survivors(hosts)
      await place[Symbol.asyncDispose]()
    })
    const { binary } = await probeQemu()
    const at = (node: string) => ['--data-dir', place.path(node)]
    const installQemu = (node: string, devices: string): void => {
      const more = `case "$*" in *-kernel*) set -- "$@" ${devices} ;; esac`
      const path = place.put(`${node}-bin/new`, `#!/bin/sh\n${more}\nexec '${binary}' "$@"\n`)
      chmodSync(path, 0o755)
      renameSync(path, place.path(`${node}-bin/${basename(binary)}`))
    }
    const up = async (node: string): Promise<void> => {
      const env = { ...process.env, PATH: `${place.path(`${node}-bin`)}:${process.env['PATH']}` }
      const args = [
        BUNDLE,
        'up',
        ...at(node),
        '--node-name',
        node,
        '--listen',
        '/ip4/127.0.0.1/tcp/0',
      ]
      const daemon = spawn(process.execPath, args, { env, stdio: 'ignore' })
      const exited = once(daemon, 'exit')
      onTestFinished(async () => {
        daemon.kill('SIGTERM')
        await exited
      })
      await must('status', '--wait', '--timeout', '120', ...at(node))
    }
    const protectors = new Set<string>()
    const shows = (expected: object): Promise<Vm> =>
      vi.waitFor(async () => {
        const shown = await must('vm', 'show', 'cache', '-o', 'json', ...at('one'))
        const { vm } = JSON.parse(shown) as { vm: Vm }
        for (const node of vm.protectedBy) protectors.add(node)
        expect(vm).toMatchObject(expected)
        return vm
      }, PATIENCE)

    installQemu('one', ONE_MORE)
    installQemu('two', '')
    await must('init', '--name', 'garden', ...at('one'))
    await up('one')
    const small = ['--image', 'redis', '--memory', '128', '--no-network', '--ttl', '30000']
    await must('vm', 'create', 'cache', ...small, ...at('one'))
    const { node: first } = await shows({ state: 'running' })
    const verify = (node: string) => mycelium('vm', 'verify', 'cache', ...at(node))
    await vi.waitFor(async () => {
      expect((await verify('one')).stderr).toContain('no standby holds its memory')
    }, PATIENCE)
    const token = place.put('token', await must('token', 'create', ...at('one')))
    await must('join', '--token-file', token, ...at('two'))
    await up('two')

    const { unable = [] } = await shows({
      unable: [{ why: expect.stringContaining('virtio-rng') as string }],
      hosts: [first],
      message: expect.stringMatching(/^runs without a standby: 1 more node wanted/) as string,
    })
    expect([...protectors]).toEqual([])

    installQemu('two', ONE_MORE)
    await shows({ unable: [], node: first, protectedBy: unable.map(({ node }) => node) })

    // The standby is there now, so the same guest also serves to try `vm verify`.
    expect(await verify('one')).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('every page is equal') as string,
    })
    expect((await verify('two')).stderr).toContain('cache runs on one')
    const standby = await must('vm', 'show', 'cache', '-o', 'json', ...at('two'))
    damageMemory((JSON.parse(standby) as CommandResult<'vm.show'>).here?.qemuPid)
    const damaged = await verify('one')
    expect(damaged.stdout).toContain('pages that differ on its standbys: 1 ')
    expect(damaged.exitCode).toBe(1)
  },
)
