/** Runs programs/ssh.ts, in which a laptop uses `ssh` and `docker` on a real guest. */
import {
  prepareComposeGuest,
  prepareContainerArchive,
  prepareDebianProgram,
} from '@mycelium/images'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { NO_SSH } from '@mycelium/test-support/ssh-client'
import { it } from 'vitest'
import { NO_PASST, NOT_CONTAINED, runContained } from '../support/contained-kit.ts'
import { DOCKER, DROPBEAR } from './uses.ts'

const NOT_TRIED = ONLY_LONG || NOT_CONTAINED || NO_PASST || NO_SSH

it.skipIf(NOT_TRIED)(
  `ssh and docker reach a guest at the network's address${NOT_TRIED}`,
  { timeout: 1_200_000 },
  async ({ signal }) => {
    await prepareComposeGuest({ signal })
    await prepareContainerArchive('busybox', { signal })
    for (const program of [DOCKER, DROPBEAR]) await prepareDebianProgram(program, { signal })
    console.log(await runContained('ssh', signal))
  },
)
