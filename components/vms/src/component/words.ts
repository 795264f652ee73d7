/** The user-facing text for the log events and errors of VMs. */
import { EXIT_CONFLICT, EXIT_NOT_READY, EXIT_USAGE, type Words } from '@mycelium/component'
import { remedyOfVms } from '../remedies.ts'
import { VMS_HISTORY } from './history.ts'

export const VMS_WORDS: Words = {
  exitCodes: {
    ERR_RAM_NO_ADDON: EXIT_NOT_READY,
    ERR_ENDOPHYTE_NO_GUARD: EXIT_NOT_READY,
    ERR_ENDOPHYTE_NO_QEMU: EXIT_NOT_READY,
    ERR_ENDOPHYTE_QEMU_VERSION: EXIT_NOT_READY,
    ERR_ENDOPHYTE_QEMU_FEATURE: EXIT_NOT_READY,
    ERR_IMAGES_NO_COMPILER: EXIT_NOT_READY,
    ERR_IMAGES_GUEST: EXIT_NOT_READY,
    ERR_IMAGES_REFUSED: EXIT_USAGE,
    ERR_IMAGES_PULL: EXIT_NOT_READY,
    ERR_IMAGES_MISSING: EXIT_USAGE,
    ERR_IMAGES_EXISTS: EXIT_CONFLICT,
    ERR_IMAGES_FULL: EXIT_NOT_READY,
  },
  remedyOf: remedyOfVms,
  untold: [
    'host of a VM started',
    'the host of a VM is gone',
    'gateways added to a VM',
    'VM answers again',
    'VM has recovered',
    'VM has ended here',
  ],
  history: VMS_HISTORY,
  sentences: {
    'no VMs are hosted here': ({ why }) => `no VM can run here: ${why?.replace(/^\w+Error: /, '')}`,
    'VMs are hosted here': ({ isEmulated, reason }) =>
      isEmulated === 'true' ? `VMs run here, but slower than they could: ${reason}` : undefined,
    'gateway-guest-unreachable': ({ address, why }) =>
      `${address} is unreachable from here: ${why}`,
    'gateway-host-failed': ({ purpose = '' }) =>
      `the gateway has lost its link to a host of ${purpose.split('/')[1] ?? 'a VM'}`,
    'all hosts of a VM have failed: it boots from its disk': ({ vm }) =>
      `all hosts of ${vm} have failed: it boots from its disk`,
    'VM runs here': ({ vm }) => `${vm} runs here`,
    'VM taken over': ({ vm }) => `${vm} was taken over here, with its memory`,
    'VM is well again': ({ vm }) => `${vm} is healthy again`,
    'VM is in danger': ({ vm, why }) => `${vm} is in danger: ${why}`,
    'VMs are reached by ports of this machine': () =>
      'VMs are reached at addresses that begin with 127: this user cannot create an interface',
    'image is made': ({ image, step }) => `${image}: ${step}`,
  },
}
