/** Connects to one of the guest's serial ports, through a container that lasts as long as that. */
import { OutputDemultiplexer } from '../../core/engine-api/engine-output.ts'
import { PORTS_FOLDER } from '../../core/serial/devices.ts'
import type { EngineApi } from '../api/engine-api.ts'
import { removeContainer, TOOLS_IMAGE, withShell } from '../api/job.ts'

const PROGRAM = '/etc/guest/serial'

export interface PortConnection {
  write(bytes: Uint8Array): void
  readonly output: AsyncIterable<Uint8Array>
}

/** It ends any earlier connection to that port. */
export async function withSerialPort(
  api: EngineApi,
  port: number,
  work: (connection: PortConnection) => Promise<void>,
): Promise<void> {
  const name = `mycelium-serial-${port}`
  await removeContainer(api, name)
  const { Id } = await api.json<{ Id: string }>('POST /containers/create', {
    query: { name },
    json: {
      ...{ Image: TOOLS_IMAGE, Cmd: [PROGRAM, 'connect', `${PORTS_FOLDER}/${port}.sock`] },
      ...{ OpenStdin: true, StdinOnce: true, AttachStdin: true, StopSignal: 'SIGKILL' },
      HostConfig: {
        // Unlike `Binds`, these are not created if a guest with an older system lacks them.
        Mounts: [PROGRAM, PORTS_FOLDER].map((path) => ({
          Type: 'bind',
          Source: path,
          Target: path,
        })),
        ...{ NetworkMode: 'host', LogConfig: { Type: 'none' }, AutoRemove: true },
        // Compiling the filter would slow each start.
        SecurityOpt: ['seccomp=unconfined'],
      },
    },
  })
  await withShell(api, Id, (_, stream) =>
    work({ write: (bytes) => void stream.write(bytes), output: outputOf(api.read(stream)) }),
  )
}

async function* outputOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const frames = new OutputDemultiplexer()
  for await (const chunk of chunks) {
    for (const { stream, bytes } of frames.push(chunk)) if (stream === 'stdout') yield bytes
  }
}
