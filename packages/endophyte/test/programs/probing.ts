/** Starts a program as probes do, prints its pid, and waits to be killed. */
import { createProbeSpawner } from '../../src/qemu/spawner.ts'

const { pid } = await createProbeSpawner().spawn('/bin/sleep', ['600'], ['ignore', 'ignore'])
console.log(pid)
