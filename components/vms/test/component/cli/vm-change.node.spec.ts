import { Readable } from 'node:stream'
import { defineComponent } from '@mycelium/component'
import { commandAction } from '@mycelium/component/cli'
import { createTestNetwork } from '@mycelium/component/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import { type ChangeOptions, changeVm } from '../../../src/component/cli/vm-change.ts'
import { VM_COMMANDS } from '../../../src/component/commands.ts'

/** Runs `vm change` for a guest of this owner, and returns what the daemon is asked to change. */
async function change(belongsTo: string | undefined, wishes: ChangeOptions): Promise<unknown[]> {
  const asked: unknown[] = []
  const answer = { vm: { name: 'shop', image: 'redis', memoryMebibytes: 256, belongsTo } } as never
  const daemon = defineComponent({
    name: 'vm',
    commands: {
      'vm.show': VM_COMMANDS['vm.show'],
      'vm.plan': VM_COMMANDS['vm.plan'],
      'vm.change': VM_COMMANDS['vm.change'],
    },
    cli: (program, act) =>
      void program.command('change').action(
        commandAction(act, (options, context, _, command) => {
          const quiet = { ...context, isLive: true, result: () => {} }
          return changeVm({ ...options, ...wishes }, quiet, ['shop'], command)
        }),
      ),
    load: async () => () => ({
      handlers: {
        'vm.show': async () => answer,
        'vm.plan': async () => ({ hosts: [], lacks: [], crowded: ['other programs use it'] }),
        'vm.change': async (input) => (asked.push(input), answer),
      },
    }),
  })
  await using network = await createTestNetwork({}, { components: [daemon], nodes: ['full'] })
  await network.nodes[0]!.run('change')
  return asked
}

it("enlarges a project's disk, and changes nothing else of a guest that has an owner", async () => {
  const disk = 6_144
  expect(await change('project shop 1', { disk })).toMatchObject([
    { diskMebibytes: disk, awaitsProject: true },
  ])
  await expect(change('project shop 1', { disk, cpus: 2 })).rejects.toThrow('belongs to project')
  await expect(change('backup test', { disk })).rejects.toThrow('belongs to backup')
})

it.for([
  ['Enter', '\n', { memory: 512 }, 0],
  ['a yes', 'y\n', { memory: 512 }, 1],
  ['--yes', '', { memory: 512, yes: true }, 1],
  ['a smaller size', '', { memory: 128 }, 1],
] as const)(
  'asks before it takes the memory of other programs: %s',
  async ([, keys, wishes, count]) => {
    const input = Object.assign(Readable.from([keys]), { isTTY: true })
    const stdin = vi.spyOn(process, 'stdin', 'get').mockReturnValue(input as never)
    onTestFinished(() => stdin.mockRestore())
    expect(await change(undefined, wishes)).toHaveLength(count)
  },
)
