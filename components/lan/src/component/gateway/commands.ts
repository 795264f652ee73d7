import { type CommandSpecs, nothing } from '@mycelium/component'
import * as z from 'zod'
import { vmName } from '../vm-name.ts'

/** The command that leads a caller through a gateway. `relay` defines what it streams. */
export const CONNECT_COMMANDS = {
  'vm.connect': {
    summary: 'Open a TCP connection to a port of a VM that is not private',
    access: { role: 'admin', on: { field: 'name' } },
    authority: 'admin',
    where: 'daemon',
    isStreamed: true,
    isAudited: true,
    auditedFields: ['name', 'port'],
    input: z.lazy(() => z.object({ name: vmName, port: z.int().min(1).max(65_535) })),
    output: nothing,
  },
} as const satisfies CommandSpecs
