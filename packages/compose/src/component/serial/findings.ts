import { defineFindings } from '@mycelium/component'

export const FINDINGS = defineFindings({
  /** See docs/how-to/lan-device.md#give-it-a-serial-device. */
  'serial-device': {
    scope: 'machine',
    severity: 'warning',
    subject: 'path',
    delayMs: 120_000,
    message: 'the serial device {path} does not work for the project {project}: {why}',
    fix: 'plug it in and list it in serialDevices, or deploy the project without it',
  },
})
