import { expect, it } from 'vitest'
import { type CommandNames, optionsLast, withOptionsEnded } from '../../src/core/option-order.ts'

const command = (name: string, ...commands: CommandNames['commands']) => ({
  name: () => name,
  aliases: () => [],
  commands,
})
const program = command('mycelium', command('status'), command('vm', command('create')))
const valued = new Set(['--data-dir', '-o'])

it.each([
  ['--data-dir D status --wait', 'status --data-dir D --wait', 'status'],
  [
    '-o json vm --data-dir vm create x --image i',
    'vm create -o json --data-dir vm x --image i',
    'vm create',
  ],
  ['--data-dir=D --wait status', 'status --data-dir=D --wait', 'status'],
  ['vm create --wait status -o json', 'vm create --wait status -o json', 'vm create'],
  ['vm frog --wait', 'vm frog --wait', 'vm'],
  ['--data-dir D frog x', 'frog --data-dir D x', ''],
  ['--frog 2 status', '--frog 2 status', ''],
  ['frog status', 'frog status', ''],
  ['-- status', '-- status', ''],
  ['- status', '- status', ''],
  ['--data-dir', '--data-dir', ''],
  ['', '', ''],
])('reorders %j to %j', (given, ordered, name) => {
  const args = given.split(' ').filter((word) => word !== '')
  const words = ordered.split(' ').filter((word) => word !== '')
  expect(optionsLast(args, program, valued)).toEqual({ command: name, words })
})

it.each([
  ['run -o json image ls -o x', 'run -o json image -- ls -o x'],
  ['run -do json image --version', 'run -do json image -- --version'],
  ['run -ofoo --data-dir=D image ls -- x', 'run -ofoo --data-dir=D image -- ls -- x'],
  ['run image -- ls', 'run image -- ls'],
  ['run -- image ls', 'run -- image ls'],
  ['run --data-dir', 'run --data-dir'],
])('marks the end of options in %j, giving %j', (given, ended) => {
  expect(withOptionsEnded(given.split(' '), 2, valued).join(' ')).toBe(ended)
})
