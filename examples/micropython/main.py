"""An oven with one slot. It pairs itself with the kitchen in kitchen.json, and then bakes. See README.md."""

import asyncio
import json
import random
import sys

from board import Board
from mqtt import Client
from pairing import Pairing
from session import Session

DEVICE = "oven1"
TICK_S = 0.02
# A TLS handshake can take seconds on a microcontroller. It begins with the first write, which is the login.
CONNECT_S = 10
SEND_S = 3
# Each instruction causes a state of up to 4 kB, so a burst of them could exhaust the memory.
UNSENT_MAX = 4


async def control_oven(board: Board, session: Session) -> None:
    """Runs whether or not there is a connection, so that a bake always ends on time."""
    while True:
        session.tick(board.read_uptime_ms(), board.is_occupied())
        board.set_heater(session.oven.is_heating())
        await asyncio.sleep(TICK_S)


async def receive(client: Client, board: Board, session: Session) -> None:
    try:
        while True:
            while len(session.messages) >= UNSENT_MAX:
                await asyncio.sleep(TICK_S)
            topic, payload, is_retained = await client.read_message()
            leaf = topic.split("/", 3)[3].replace(DEVICE + "/", "", 1)
            session.receive(board.read_uptime_ms(), leaf, payload, is_retained)
    except (OSError, EOFError) as error:
        print("The connection has ended:", repr(error))


async def use_broker(url: str, pairing: Pairing, board: Board, session: Session) -> None:
    """Returns or fails once another broker should be tried."""
    base = f"brigade/v1/{pairing.kitchen}/"
    own = base + DEVICE + "/"
    topics = {own + "cmd": 1, own + "lease": 0, base + "all/cmd": 1, base + "ctl/leader": 1}
    will = (own + "conn", json.dumps(session.create_will()))
    client = Client()
    reader = None
    try:
        await asyncio.wait_for(client.open(url, pairing.create_context()), CONNECT_S)
        login = client.log_in(f"{pairing.kitchen}.{DEVICE}", DEVICE, pairing.password, will)
        await asyncio.wait_for(login, CONNECT_S)
        client.subscribe(topics)
        session.connect(board.read_uptime_ms())
        reader = asyncio.create_task(receive(client, board, session))
        print("Connected to", url)
        while session.is_connected and not reader.done():
            for leaf, message in session.take_messages():
                # Only heartbeats have QoS 0, and only they are not retained.
                client.publish(own + leaf, json.dumps(message), leaf != "hb")
            await asyncio.wait_for(client.flush(), SEND_S)
            pairing.learn_brokers(session.brokers)
            await asyncio.sleep(TICK_S)
    finally:
        session.is_connected = False
        if reader:
            reader.cancel()
        await client.close()


async def stay_connected(pairing: Pairing, board: Board, session: Session) -> None:
    attempt = 0
    while True:
        url = pairing.brokers[attempt % len(pairing.brokers)]
        try:
            await use_broker(url, pairing, board, session)
        except (OSError, EOFError, ValueError, asyncio.TimeoutError) as error:
            print("Can't use", url, repr(error))
        attempt += 1
        await asyncio.sleep(random.random() / 2)


async def main(board: Board) -> None:
    pairing = Pairing(DEVICE)
    await pairing.establish()
    session = Session(pairing.heartbeat_ms, board.is_occupied())
    await asyncio.gather(control_oven(board, session), stay_connected(pairing, board, session), pairing.follow_keys())


oven_board = Board()
try:
    asyncio.run(main(oven_board))
except RuntimeError as error:
    print(error)
    sys.exit(1)
finally:
    oven_board.set_heater(False)
