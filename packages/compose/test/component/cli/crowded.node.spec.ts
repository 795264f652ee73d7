/** Tests the question about memory that other programs use. The daemon is a stand-in. */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { defineComponent, UsageError } from '@mycelium/component'
import type { Act } from '@mycelium/component/cli'
import { createTestNetwork } from '@mycelium/component/testing'
import { VM_COMMANDS } from '@mycelium/vms'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { addDeploy } from '../../../src/component/cli/deploy/command.ts'
import { addRun } from '../../../src/component/cli/run/command.ts'
import { PROJECT_COMMANDS } from '../../../src/component/commands.ts'
import { SHARE_COMMANDS } from '../../../src/component/shares/commands.ts'

const crowded = ['other programs use the memory']
const PLAN = { isNew: true, settings: {}, hosts: [], lacks: [], changes: [], lines: [], unmet: [] }
const FILES = {
  'compose.yaml': 'services: {web: {image: nginx}}',
  'vm.yaml': `apiVersion: mycelium.network/v1
kind: EndophyteVM
metadata: {name: db}
spec: {vmSpec: {memorySize: 1Gi, osConfig: {type: redis}}}`,
}
const COMMANDS = { ...PROJECT_COMMANDS, ...SHARE_COMMANDS, ...VM_COMMANDS }

/** Runs a command line, and returns whether it went on to its change. A script has no `keys`. */
async function goesOn(line: string, keys: string | undefined): Promise<boolean> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'crowded-'))
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder.path, name), text)
  const input = Object.assign(Readable.from([keys ?? '']), { isTTY: keys !== undefined })
  const stdin = vi.spyOn(process, 'stdin', 'get').mockReturnValue(input as never)
  onTestFinished(() => stdin.mockRestore())
  const plan = async () => ({ ...PLAN, commit: 'c'.repeat(40), warnings: crowded, crowded })
  const change = () => Promise.reject(new Error('it goes on'))
  const handlers = {
    ...{ 'project.plan': plan, 'project.plan-git': plan, 'vm.plan': plan },
    ...{ 'project.deploy': change, 'project.deploy-git': change },
    ...{ 'vm.create': change, 'vm.change': change },
    'project.https': async () => ({ localNames: ['web.garden.local'], isNew: true }),
    'share.list': async () => ({ shares: [] }),
    'vm.show': async () => {
      if (!line.includes('--replace')) throw new UsageError('there is no such VM')
      return { vm: { name: 'db', image: 'redis', memoryMebibytes: 256, address: '10.77.0.2' } }
    },
  }
  const daemon = defineComponent({
    name: 'stand-in',
    commands: Object.fromEntries(Object.entries(COMMANDS).filter(([name]) => name in handlers)),
    cli: (program, act) => {
      const live: Act = (action) =>
        act((options, context) => action(options as never, { ...context, isLive: true }))
      for (const add of [addDeploy, addRun]) add(program, live)
    },
    load: async () => () => ({ handlers: handlers as never }),
  })
  await using network = await createTestNetwork({}, { components: [daemon], nodes: ['full'] })
  const words = line.split(' ').map((word) => (word in FILES ? join(folder.path, word) : word))
  try {
    const { exitCode, stdout, stderr } = await network.nodes[0]!.run(...words)
    expect([exitCode, `${stdout}${stderr}`.split(crowded[0]!).length - 1]).toEqual([1, 1])
    return false
  } catch (error) {
    if ((error as Error).message !== 'it goes on') throw error
    return true
  }
}

describe.for([
  'run --guest-memory 1024 nginx',
  'deploy --memory 1024 -f compose.yaml',
  'deploy --memory 1024 compose.yaml',
  'deploy --memory 1024 --git https://git.example/shop.git',
  'deploy -f vm.yaml',
  'deploy --replace -f vm.yaml',
])('%s', { timeout: 600_000 }, (line) => {
  it.for([
    ['stops at Enter', '', '\n', false],
    ['goes on after a yes', '', 'y\n', true],
    ['goes on with --yes', '--yes ', '', true],
    ['goes on in a script', '', undefined, true],
  ] as const)('%s', async ([, option, keys, expected]) => {
    expect(await goesOn(line.replace(' ', ` ${option}`), keys)).toBe(expected)
  })
})
