import { existsSync } from 'node:fs'
import { join } from 'node:path'
import {
  codeOf,
  type Component,
  defineComponent,
  EXIT_CONFLICT,
  JUDGE_HOOK,
} from '@mycelium/component'
import { addConsensus } from './cli.ts'
import { CONSENSUS_COMMANDS, logStatus, type LogStatus } from './commands.ts'
import { metricsOf } from './metrics.ts'
import { CONSENSUS_SETTINGS } from './settings.ts'
import { SERVICE } from './terms.ts'

/** The component for the BFT decisions of full nodes, and the trust that follows from them. */
export const consensusComponent: Component = defineComponent({
  name: 'consensus',
  startsFor: [JUDGE_HOOK],
  records: `services/${SERVICE}/`,
  isWantedAtStart: (_, { dataFolder }) => existsSync(join(dataFolder, 'components/consensus')),
  settings: CONSENSUS_SETTINGS,
  commands: CONSENSUS_COMMANDS,
  cli: addConsensus,
  idleMetrics: metricsOf(undefined, 0),
  status: {
    fields: { decisions: logStatus.optional() },
    lines: ({ decisions }: { readonly decisions: LogStatus }) => [['decides', decisions.message]],
  },
  words: {
    exitCodes: { ERR_IDENTITY_UNDECIDED: EXIT_CONFLICT },
    remedyOf: (error) => {
      if (codeOf(error) === 'ERR_IDENTITY_UNDECIDED') return 'see mycelium propose --help'
      if (!('reason' in error) || error.reason !== 'distrusted') return undefined
      return (
        'mycelium identity show tells its id; on a full node mycelium propose admit ID; ' +
        'when that is decided, join again'
      )
    },
    sentences: {
      'vote folder put aside': ({ folder }) =>
        `${folder} was restored, moved or damaged: this node gets a new vote key`,
      proposed: ({ id, by, what }) => `${by} proposes: ${what} (${id})`,
      barred: ({ node }) => `${node} gets no more work: see mycelium trust ${node}`,
      decided: ({ what }) => `decided: ${what}`,
    },
  },
  loadPeers: async () => (await import('./peer-rpc.ts')).PEERS,
  load: async () => (await import('./running.ts')).createConsensusComponent,
  loadOffline: async () => {
    const { openProgress } = await import('./store/progress.ts')
    return { open: async (context) => void (await openProgress(context)) }
  },
})
