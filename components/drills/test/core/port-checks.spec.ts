import { expect, it } from 'vitest'
import { checkPorts } from '../../src/core/port-checks.ts'

const links = { setting: 'linksPort', first: 7_755, last: 7_755, port: 7_755, host: '192.0.2.2' }
const range = { ...links, setting: 'portRange', first: 17_800, last: 17_999, error: 'ETIMEDOUT' }
const well = { from: 'b', to: 'a', tests: [links] }

it('says that ports are open only if it has tested some', () => {
  expect(checkPorts([{ from: 'a', to: 'c', tests: [] }])).toEqual([])
  expect(checkPorts([well, { from: 'a', to: 'b', tests: [links] }])).toEqual([
    { name: 'ports', status: 'ok', detail: '2 new connections among 2 nodes succeeded' },
  ])
})

it('names each closed port, and each direction that was not tested', () => {
  const tests = [links, { ...range, port: 17_800 }, { ...range, port: 17_999 }]
  const old = { from: 'a', to: 'c', tests: [], failure: 'it is too old' }
  expect(checkPorts([well, { from: 'a', to: 'b', tests }, old])).toEqual([
    {
      name: 'ports',
      status: 'warn',
      detail:
        'a cannot connect to b at 192.0.2.2, port 17800 (portRange, ETIMEDOUT), ' +
        '17999 (portRange, ETIMEDOUT)',
      fix: 'open 17800-17999/tcp in the firewall of b',
    },
    { name: 'ports', status: 'warn', detail: 'not tested from a to c: it is too old' },
  ])
})
