/** Tests when the commands change the unit. A script stands in for the installed program. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemPaths } from '@mycelium/component'
import { expect, it, onTestFinished, vi } from 'vitest'
import { SANDBOX_REFUSAL } from '../../src/component/commands.ts'
import { enableOutsideSandbox, restoreSandbox } from '../../src/component/service-sandbox.ts'

const refusal = new Error(`${SANDBOX_REFUSAL}. To do: lift it`)

function machine(answer = `echo '{"isChanged":true}'`) {
  const folder = mkdtempSync(join(tmpdir(), 'sandbox-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const log = join(folder, 'log')
  writeFileSync(log, '')
  const installed = ['sh', '-c', `echo "$@" >>"$0"; ${answer}`, log]
  const notes: string[] = []
  const deps = {
    ...{ paths: systemPaths(), isRoot: true, isLifted: false },
    signal: new AbortController().signal,
    note: (line: string) => void notes.push(line),
    program: () => ({ version: '1.0.0', installed }),
  }
  return { deps, notes, commands: () => readFileSync(log, 'utf8').split('\n').slice(0, -1) }
}

it('lifts the sandbox, waits for the daemon and enables again', async () => {
  const { deps, commands } = machine()
  const enable = vi
    .fn<() => Promise<string>>()
    .mockRejectedValueOnce(refusal)
    .mockResolvedValue('on')
  expect(await enableOutsideSandbox(enable, deps)).toBe('on')
  expect(commands()).toEqual([
    'install --systemd --kubernetes --config-dir /etc/mycelium',
    'status --wait --config-dir /etc/mycelium',
  ])
})

it('changes nothing for another error, another user or a remote network', async () => {
  const { deps, commands } = machine()
  const remote = { ...deps, paths: { ...deps.paths, socket: 'context:/home/pi/garden' } }
  for (const [error, given] of [
    [new Error('K3s is missing'), deps],
    [refusal, { ...deps, isRoot: false }],
    [refusal, remote],
  ] as const)
    await expect(enableOutsideSandbox(() => Promise.reject(error), given)).rejects.toBe(error)
  for (const given of [deps, { ...remote, isLifted: true }]) await restoreSandbox(given)
  expect(commands()).toEqual([])
})

it('says why the unit was not changed, and how to undo a change that did not help', async () => {
  const enable = () => Promise.reject(refusal)
  const failing = machine(`echo 'mycelium: it runs another node' >&2; exit 3`)
  await expect(enableOutsideSandbox(enable, failing.deps)).rejects.toThrow('it runs another node')
  const { deps, notes } = machine()
  await expect(enableOutsideSandbox(enable, deps)).rejects.toBe(refusal)
  expect(notes.at(-1)).toContain('install --systemd --no-kubernetes')
})

it('puts a lifted sandbox back, for the node that the command selects', async () => {
  const { deps, notes, commands } = machine()
  const paths = { dataFolder: '/srv/a', configFolder: '/srv/b', socket: '/srv/a/mycelium.sock' }
  await restoreSandbox({ ...deps, paths, isLifted: true })
  expect(commands()).toEqual([
    'install --systemd --no-kubernetes -o json --data-dir /srv/a --config-dir /srv/b',
  ])
  expect(notes).toEqual([expect.stringContaining('has its sandbox again')])
})
