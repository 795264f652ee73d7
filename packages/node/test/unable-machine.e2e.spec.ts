/** Real daemons whose QEMUs differ, though nothing that they tell of them does. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, renameSync } from 'node:fs'
import { basename } from 'node:path'
import type { CommandResult } from '@mycelium/drills/testing'
import { probeQemu } from '@mycelium/endophyte'
import { expect, it, onTestFinished, vi } from 'vitest'
import { BUNDLE } from './bundle.ts'
import { must, Place } from './commands-kit.ts'
import { killAll, survivors, withEnvironment } from './process-family.ts'

const PATIENCE = { timeout: 120_000, interval: 200 }
/** Bound on all, where the image of the guest must be made first. */
const TEST_MS_MAX = 400_000
const ONE_MORE = '-device virtio-rng-pci'

type Vm = CommandResult<'vm.show'>['vm']

it(
  'a machine that cannot load a guest is named, and holds no copy until its QEMU is updated',
  { timeout: TEST_MS_MAX },
  async () => {
    const place = new Place()
    chmodSync(place.folder, 0o711) // started by root, QEMU runs as somebody else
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
      const args = [BUNDLE, 'up', ...at(node), '--listen', '/ip4/127.0.0.1/tcp/0']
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
    const token = place.put('token', await must('token', 'create', ...at('one')))
    await must('join', '--token-file', token, ...at('two'))
    await up('two')

    const { unable = [] } = await shows({
      unable: [{ why: expect.stringContaining('virtio-rng') as string }],
      hosts: [first],
      message: expect.stringMatching(/^runs without a backup: 1 more node wanted/) as string,
    })
    expect([...protectors]).toEqual([])

    installQemu('two', ONE_MORE)
    await shows({ unable: [], node: first, protectedBy: unable.map(({ node }) => node) })
  },
)
