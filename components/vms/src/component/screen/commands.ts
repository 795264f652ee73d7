import { type CommandSpecs, nothing } from '@mycelium/component'
import * as z from 'zod'
import { vmName } from '@mycelium/lan'

/**
 * The command that streams RFB, as `relay` defines. It waits until the VM runs, and ends when the
 * VM leaves that QEMU. A keyboard at the boot loader gives root in the guest, hence the role.
 */
export const SCREEN_COMMANDS = {
  'vm.screen': {
    summary: "Open a VNC connection to a VM's screen",
    access: { role: 'admin', on: { field: 'name' } },
    authority: 'admin',
    where: 'daemon',
    isStreamed: true,
    isAudited: true,
    auditedFields: ['name'],
    input: z.lazy(() => z.object({ name: vmName })),
    output: nothing,
  },
} as const satisfies CommandSpecs
