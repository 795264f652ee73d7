import { expect, it } from 'vitest'
import { guestNice } from '../src/guest-nice.ts'

const SERVICE = '/system.slice/mycelium.service'

it.each([
  [`0::${SERVICE}\n`, 12],
  [`4:cpuset:/\n3:cpu,cpuacct:${SERVICE}\n0::/\n`, 12],
  [`2:cpuacct:${SERVICE}\n1:cpu:/\n0::${SERVICE}\n`, 0],
  ['0::/user.slice/user-1000.slice/session-2.scope\n', 0],
  ['0::/\n', 0],
  ['', 0],
])('lowers guests only in a CPU cgroup of their own: %j', (groups, nice) => {
  expect(guestNice(groups)).toBe(nice)
})
