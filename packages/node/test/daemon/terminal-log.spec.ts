import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import {
  NAME_WAIT_MS,
  REPEAT_MS,
  TerminalLog,
  WAITING_LINES_MAX,
} from '../../src/daemon/terminal-log.ts'

const ID = `12D3KooW${'a'.repeat(44)}`

function open() {
  const clock = createVirtualClock()
  const names = new Map([['self', 'nuc-1']])
  const lines: string[] = []
  const write = (line: string): void => void lines.push(line.replace(/^\d\d:\d\d:\d\d {2}/, ''))
  return { clock, names, lines, log: new TerminalLog({ clock, names: () => names, write }) }
}

it('holds lines about a new node until it has a name, and lets others pass', async () => {
  const { clock, names, lines, log } = open()
  log.add(`${ID} is connected`, false)
  log.add('the witness works', false)
  log.add(`${ID} has disconnected`, false)
  await clock.advance(5_000)
  names.set(ID, 'nuc-2')
  await clock.advance(1_000)
  expect(lines).toEqual(['the witness works', 'nuc-2 is connected', 'nuc-2 has disconnected'])
})

it('waits only once for a node that gets no name', async () => {
  const { clock, lines, log } = open()
  log.add(`${ID} is connected`, false)
  await clock.advance(NAME_WAIT_MS)
  log.add(`${ID} has disconnected`, false)
  expect(lines).toEqual([`${ID} is connected`, `${ID} has disconnected`])
})

it('does not hold a warning, a line past the limit, or anything at the end', () => {
  const urgent = open()
  urgent.log.add(`${ID} has a full disk`, true)
  expect(urgent.lines).toHaveLength(1)
  const { lines, log } = open()
  for (let count = 0; count <= WAITING_LINES_MAX; count++) log.add(`${ID}: ${count}`, false)
  expect(lines).toEqual([`${ID}: ${WAITING_LINES_MAX}`])
  log.flush()
  expect(lines).toHaveLength(WAITING_LINES_MAX + 1)
})

it('names a revoked node, and does not repeat its refusal at once', async () => {
  const { clock, names, lines, log } = open()
  names.set(ID, 'nuc-2')
  log.add(`${ID} is connected`, false)
  names.delete(ID)
  for (const waitMs of [REPEAT_MS - 1, 1, 0]) {
    log.add(`${ID} was refused`, false)
    await clock.advance(waitMs)
  }
  const refused = 'the former nuc-2 was refused'
  expect(lines).toEqual(['nuc-2 is connected', refused, refused])
})
