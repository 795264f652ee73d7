import { expect, it } from 'vitest'
import { renderVm } from '../../../src/component/cli/render-vms.ts'

it('shows a console line once, however often the guest has repeated it in a row', () => {
  const vm = { name: 'cal', state: 'running', protectedBy: [], backups: 1, image: '', message: '' }
  const output = ['waits', 'waits', 'waits', 'ready', 'waits']
  const lines = renderVm({ vm, output } as never, (text) => text)
  expect(lines.slice(-4)).toEqual(['', 'waits', 'ready', 'waits'])
})
