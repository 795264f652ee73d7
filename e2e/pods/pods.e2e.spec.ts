/** Runs programs/pods.ts, the end-to-end test of pod networking and volumes. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

const NEEDS = ['nft --version', 'losetup --find'].map((it) => it.split(' '))
const isAble =
  existsSync('/dev/fuse') &&
  NEEDS.every(([program = '', ...args]) => spawnSync(program, args).status === 0)
const why = NOT_CONTAINED || (isAble ? '' : ' (not tried: needs nft and loop devices)')

it.skipIf(why)(
  `pods keep their network and their volume while daemons stop or crash${why}`,
  { timeout: 240_000 },
  async ({ signal }) => void (await runContained('pods', signal)),
)
