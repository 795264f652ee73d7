import { Readable } from 'node:stream'
import { expect, it, onTestFinished, vi } from 'vitest'
import { acceptLosses } from '../../src/cli/accept-losses.ts'

it.each([
  ['Enter at a terminal', { answer: '\n' }, false],
  ['a yes at a terminal', { answer: 'y\n' }, true],
  ['--yes', { yes: true }, true],
  ['a script', { isTTY: false }, true],
  ['output to a pipe', { isLive: false }, true],
  ['no loss', { losses: [] }, true],
])('with %s', async (_, given, goesOn) => {
  const usual = { answer: '', yes: false, isTTY: true, isLive: true, losses: ['web stops'] }
  const { answer, yes, isTTY, isLive, losses } = { ...usual, ...given }
  const input = Object.assign(Readable.from([answer]), { isTTY })
  const stdin = vi.spyOn(process, 'stdin', 'get').mockReturnValue(input as never)
  onTestFinished(() => stdin.mockRestore())
  const notes: string[] = []
  const note = (line: string): void => void notes.push(line)
  const context = { isLive, note, signal: new AbortController().signal }
  expect(await acceptLosses(losses, { yes }, context)).toBe(goesOn)
  expect(notes.slice(0, 1)).toEqual(losses.map((loss) => `warning: ${loss}`))
})
