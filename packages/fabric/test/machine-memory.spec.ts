import { expect, it } from 'vitest'
import { shrinkableZfsBytes, withinCgroups } from '../src/machine-memory.ts'

const MACHINE = { totalBytes: 1_000, availableBytes: 900 }
const within = (files: Record<string, string>) =>
  withinCgroups(MACHINE, (path) => files[path] ?? '')

it('takes the tightest limits above a process in version 2, and counts caches as available', () => {
  expect(
    within({
      '/proc/self/cgroup': '0::/slice/unit\n',
      '/sys/fs/cgroup/slice/unit/memory.max': '400\n',
      '/sys/fs/cgroup/slice/unit/memory.current': '100\n',
      '/sys/fs/cgroup/slice/memory.max': '500\n',
      '/sys/fs/cgroup/slice/memory.current': '450\n',
      '/sys/fs/cgroup/slice/memory.stat': 'file 300\ninactive_file 30\nactive_file 20\n',
    }),
  ).toEqual({ totalBytes: 400, availableBytes: 100 })
})

it('finds the limit of version 1 at the mount point, as in a container', () => {
  expect(
    within({
      '/proc/self/cgroup': '4:memory:/docker/1\n1:cpu:/other\n0::/\n',
      '/sys/fs/cgroup/memory/memory.limit_in_bytes': '600\n',
      '/sys/fs/cgroup/memory/memory.usage_in_bytes': '500\n',
      '/sys/fs/cgroup/memory/memory.stat': 'inactive_file 7\ntotal_inactive_file 50\n',
    }),
  ).toEqual({ totalBytes: 600, availableBytes: 150 })
})

it("counts ZFS's cache as available down to its minimum", () => {
  const statistics = (size: number) =>
    `name      type data\nc_min     4    100\nsize      4    ${size}\ndata_size 4    9000\n`
  expect([statistics(700), statistics(50), ''].map(shrinkableZfsBytes)).toEqual([600, 0, 0])
})

it('keeps the figures of the machine without a limit', () => {
  expect(within({})).toEqual(MACHINE)
  expect(within({ '/sys/fs/cgroup/memory.max': 'max\n' })).toEqual(MACHINE)
})
