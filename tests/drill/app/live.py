"""A WebSocket server that sends a word each second, and closes its connections on SIGTERM."""

import asyncio
import contextlib
import signal

import websockets


async def tick(connection: websockets.WebSocketServerProtocol) -> None:
    with contextlib.suppress(websockets.ConnectionClosed):
        while True:
            await connection.send("tick")
            await asyncio.sleep(1)


async def main() -> None:
    stop = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop.set)
    async with websockets.serve(tick, "", 8001):
        await stop.wait()


asyncio.run(main())
