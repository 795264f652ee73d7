import { spawnSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import { type CommandTree, renderCompletion } from '../../src/core/completion.ts'

const flag = (name: string) => ({ name, hasValue: false })
const leaf = (name: string, ...options: CommandTree['options']): CommandTree => ({
  name,
  summary: `It's ${name}`,
  options,
  commands: [],
})
const tree: CommandTree = {
  ...leaf('mycelium', { name: '--output', short: '-o', hasValue: true }),
  commands: [
    leaf('status', flag('--wait')),
    { ...leaf('token'), commands: [leaf('create', flag('--mine')), leaf('list')] },
  ],
}

function completionsOf(line: string): string[] {
  const words = line.split(' ')
  const script = `${renderCompletion('bash', tree, ['mycelium', 'myc'])}
COMP_WORDS=(${words.map((word) => `'${word}'`).join(' ')})
COMP_CWORD=${words.length - 1}
_mycelium
printf '%s\\n' "\${COMPREPLY[@]}"`
  const { stdout, stderr, status } = spawnSync('bash', ['-c', script], { encoding: 'utf8' })
  expect({ stderr, status }).toEqual({ stderr: '', status: 0 })
  return stdout.split('\n').filter((word) => word !== '')
}

describe('completion in bash', () => {
  it.each([
    ['mycelium ', ['status', 'token', '--output']],
    ['mycelium st', ['status']],
    ['myc token ', ['create', 'list', '--output']],
    ['mycelium --output json token create --', ['--output', '--mine']],
    ['mycelium -o json st', ['status']],
    ['mycelium --wait -', ['--output', '--wait', '--mine']],
    ['mycelium status --output ', []],
    ['mycelium nothing ', []],
  ])('%j', (line, words) => {
    expect(completionsOf(line)).toEqual(words)
  })
})

it('fish completion has a line for each command and option', () => {
  const lines = renderCompletion('fish', tree, ['mycelium']).trimEnd().split('\n')
  expect(lines).toContain(
    "complete -c mycelium -n __mycelium_no_command -f -a status -d 'It\\'s status'",
  )
  expect(lines).toContain('complete -c mycelium -l output -r')
  expect(lines).toContain("complete -c mycelium -n '__fish_seen_subcommand_from token' -l mine")
})
