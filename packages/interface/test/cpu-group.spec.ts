import { describe, expect, it } from 'vitest'
import { findCpuGroup } from '../src/cpu-group.ts'

const V1 = [
  '31 22 0:28 / /sys/fs/cgroup rw,relatime - tmpfs tmpfs rw,mode=755',
  '34 31 0:31 / /sys/fs/cgroup/cpuset rw,relatime - cgroup cgroup rw,cpuset',
  '32 31 0:29 / /sys/fs/cgroup/cpu,cpuacct rw shared:9 master:2 - cgroup cgroup rw,cpu,cpuacct',
  '41 31 0:38 / /sys/fs/cgroup/unified rw,relatime - cgroup2 cgroup2 rw',
].join('\n')
const V2 = '35 24 0:30 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate\n'
/** The mount of a cgroup v1 container that shares its host's hierarchy. */
const PART = '99 31 0:29 /docker/ab /sys/fs/cgroup/cpu ro - cgroup cgroup rw,cpu\n'

describe('the CPU cgroup of this process', () => {
  it.each([
    [
      'version 1',
      '4:cpuset:/\n3:cpu,cpuacct:/a/b\n0::/\n',
      V1,
      1,
      '/sys/fs/cgroup/cpu,cpuacct/a/b',
    ],
    ['version 1, its root', '1:cpu:/\n', V1, 1, '/sys/fs/cgroup/cpu,cpuacct'],
    ['version 2', '0::/user.slice/a.service\n', V2, 2, '/sys/fs/cgroup/user.slice/a.service'],
    ['version 2, its root', '0::/\n', V2, 2, '/sys/fs/cgroup'],
    ['version 2 beside others', '4:cpuset:/\n0::/a\n', V1, 2, '/sys/fs/cgroup/unified/a'],
    ['a part of the tree', '3:cpu:/docker/ab/c\n', PART, 1, '/sys/fs/cgroup/cpu/c'],
    ['the root of a part', '3:cpu:/docker/ab\n', PART, 1, '/sys/fs/cgroup/cpu'],
  ])('is found: %s', (_, groups, mounts, version, folder) => {
    expect(findCpuGroup(groups, mounts)).toEqual({ version, folder })
  })

  it.each([
    ['nothing is mounted', '0::/a\n', ''],
    ['this kernel has none', '', V1],
    ['it lies outside of what is mounted', '3:cpu:/docker/abc\n', PART],
  ])('is not found if %s', (_, groups, mounts) => {
    expect(findCpuGroup(groups, mounts)).toBeUndefined()
  })
})
