import { expect, it } from 'vitest'
import { TaskManager, type TaskManagerDeps } from '../../src/component/task-manager.ts'

it('offers its threads only while the node takes work', () => {
  let takesWork = true
  const deps = { folder: 'unused', workload: { takesWork: () => takesWork } } as TaskManagerDeps
  const tasks = new TaskManager(deps, {
    taskThreads: 1,
    taskMemoryMebibytes: 1,
    taskCapabilities: [],
  })
  expect(tasks.offers()).toHaveLength(1)
  takesWork = false
  expect(tasks.offers()).toEqual([])
})
