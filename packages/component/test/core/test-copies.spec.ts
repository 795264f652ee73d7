import { expect, it, onTestFinished } from 'vitest'
import { defineComponent, defineFindings } from '../../src/index.ts'
import { createTestNetwork } from '../../src/testing.ts'

const NAMES = ['backup-test-0123abcd', 'vm-backup-test-0123abcd-4567cdef', 'backup-test-shop']
const FINDINGS = defineFindings({
  hung: { scope: 'machine', severity: 'warning', subject: 'vm', message: '{vm}', fix: 'wait' },
})

it('the survey, the findings and the history leave out the copies that test backups', async () => {
  const report = { kind: 'VM', state: 'down', message: '', details: '' } as const
  const component = defineComponent({
    name: 'guests',
    starts: 'always',
    load: async () => () => ({
      handlers: {},
      findings: () => NAMES.map((vm) => FINDINGS.hung({ vm })),
      survey: async () => NAMES.map((name) => ({ ...report, name })),
    }),
  })
  const network = await createTestNetwork({}, { components: [component] })
  onTestFinished(() => network[Symbol.asyncDispose]())
  const node = network.nodes[0]!
  const { history, workload } = await node.contextWith([])
  for (const subject of NAMES) history?.record({ type: 'vm.booted', subject, message: 'It boots.' })
  expect(await workload?.survey?.({})).toMatchObject([{ name: 'backup-test-shop' }])
  expect(node.problems()).toMatchObject([{ message: 'backup-test-shop' }])
  expect(node.events).toMatchObject([{ subject: 'backup-test-shop' }])
})
