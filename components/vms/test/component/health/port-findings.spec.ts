import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { connectionFaults, rangeWarnings } from '../../../src/component/health/port-findings.ts'
import {
  decodeFromHost,
  encodeControl,
  type HostState,
} from '../../../src/host-protocol/host-wire.ts'
import { StateReporter } from '../../../src/host-process/state-reporter.ts'

const RANGE = { first: 17_800, last: 17_999 }

/** Returns the states that the daemon has after these reports of a host process. */
function statesAfter(report: (reporter: StateReporter) => void): [string, HostState][] {
  const states = new Map<string, HostState>()
  report(
    new StateReporter((sent) => {
      const message = decodeFromHost(encodeControl(sent))
      if (message.type === 'state') states.set('web', message.state)
    }),
  )
  return [...states]
}

it('warns of a port outside the range, but not of a free one that was asked for', () => {
  const warningsOf = (ports: number[], range?: typeof RANGE) =>
    rangeWarnings(statesAfter((reporter) => reporter.listensOn(ports, range)))
  expect(warningsOf([17_800, 17_999], RANGE)).toEqual([])
  expect(warningsOf([40_000, 40_001])).toEqual([])
  expect(warningsOf([17_800, 18_000], RANGE)).toMatchObject([
    {
      message: expect.stringContaining('web uses port 18000') as string,
      kind: { severity: 'advice' },
    },
  ])
})

it('names the address of a failing connection, unless its node is down', () => {
  const failing = { node: 'b' as NodeId, port: 17_801, addresses: ['192.0.2.2:17801'] }
  const states = statesAfter((reporter) => reporter.cannotConnect([failing]))
  expect(connectionFaults(states, () => false)).toEqual([])
  expect(connectionFaults(states, () => true)).toMatchObject([
    { message: 'the host process of web cannot connect to b at 192.0.2.2:17801' },
  ])
})
