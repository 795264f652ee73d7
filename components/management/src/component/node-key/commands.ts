import { type CommandSpecs, nodeId, nothing } from '@mycelium/component'
import * as z from 'zod'

export const NODE_KEY_COMMANDS = {
  'node.replace-key': {
    summary: 'Give this full node a new key, and revoke the old one at its next start',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: [],
    silenceMs: 120_000,
    input: nothing,
    /** `nextNode` is this node's id after its next start. */
    output: z.lazy(() => z.object({ nextNode: nodeId })),
  },
} as const satisfies CommandSpecs
