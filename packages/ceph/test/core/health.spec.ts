import { expect, test } from 'vitest'
import { type ClusterReport, describeHealth, judgeCluster } from '../../src/core/health.ts'

const reportOf = (check: string): ClusterReport => ({
  fsid: '',
  health: { status: 'HEALTH_WARN', checks: { [check]: { summary: { message: 'why' } } } },
})

test.for([
  ['POOL_FULL', true, 'healthy'],
  ['POOL_FULL', false, 'waiting'],
  ['OSD_FULL', false, 'waiting'],
  ['SLOW_OPS', true, 'degraded'],
  ['OSD_DOWN', true, 'degraded'],
  ['OSD_DOWN', false, 'unavailable'],
] as const)('with %s, and a test write that works: %s, it is %s', ([check, isWritable, state]) => {
  expect(judgeCluster(reportOf(check), { pool: 'rbd', isWritable }).state).toBe(state)
})

test("the health has Ceph's own words", () => {
  expect(describeHealth(reportOf('OSD_DOWN'))).toBe('HEALTH_WARN: why')
})
