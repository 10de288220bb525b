"""line.py OFFICE_DEVICE SITE_DEVICE FOLDER [FREE_PORT...]: an emulated line between two new TUN devices.

It delays and drops IP packets, so both ends run the kernel's real TCP. line.sh starts it and explains the settings,
which are read from FOLDER/settings. FOLDER/bytes gets the bytes carried to the site and from it. A file
FOLDER/requested becomes the settings after the bytes have been written. Packets from or to a FREE_PORT pass at once,
and are not counted.
"""

import contextlib
import fcntl
import os
import select
import struct
import sys
import time
from collections import deque
from dataclasses import dataclass, field
from pathlib import Path

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000
PLAIN_IPV4, TCP, SYN, ACK = 0x45, 6, 0x02, 0x10
MAX_PACKET_BYTES = 1500
MAX_PACKETS_PER_READ = 256
FILE_INTERVAL_SECONDS = 0.1
# Packets are handled in batches, because a wake-up for each would cost a whole core at 100 Mbit/s.
BATCH_SECONDS = 0.002


@dataclass
class Settings:
    mbit: float = 1000
    rtt: float = 0
    queue: float = 200
    cut: float = 0
    idle: float = float("inf")

    @staticmethod
    def read(file: Path) -> "Settings":
        pairs = (word.split("=") for word in file.read_text().split())
        return Settings(**{key: float(value) for key, value in pairs})


@dataclass
class Firewall:
    """Passes the packets of connections whose beginning it has seen, and that were not idle for too long."""

    last_used: dict[frozenset[int], float] = field(default_factory=dict)

    def passes(self, ports: frozenset[int], flags: int, now: float, idle: float) -> bool:
        last = self.last_used.pop(ports, None)
        if flags & (SYN | ACK) != SYN and (last is None or now - last > idle):
            return False
        self.last_used[ports] = now
        return True


@dataclass
class Direction:
    source: int
    target: int
    firewall: Firewall
    free_ports: frozenset[int]
    under_way: deque[tuple[float, bytes]] = field(default_factory=deque)
    busy_until: float = 0
    carried: int = 0

    def receive(self, settings: Settings, now: float) -> None:
        with contextlib.suppress(BlockingIOError):
            for _ in range(MAX_PACKETS_PER_READ):
                packet = os.read(self.source, MAX_PACKET_BYTES)
                if packet[0] == PLAIN_IPV4 and packet[9] == TCP:
                    self.admit(packet, settings, now)

    def admit(self, packet: bytes, settings: Settings, now: float) -> None:
        ports = frozenset(struct.unpack_from("!HH", packet, 20))
        if ports & self.free_ports:
            os.write(self.target, packet)
            return
        is_full = self.busy_until - now > settings.queue / 1000
        if settings.cut or is_full or not self.firewall.passes(ports, packet[33], now, settings.idle):
            return
        self.busy_until = max(self.busy_until, now) + len(packet) * 8 / (settings.mbit * 1e6)
        self.under_way.append((self.busy_until + settings.rtt / 2000, packet))

    def deliver(self, now: float) -> None:
        while self.under_way and self.under_way[0][0] <= now:
            self.carried += os.write(self.target, self.under_way.popleft()[1])


def create_device(name: str) -> int:
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN | IFF_NO_PI))
    return device


def carry(directions: list[Direction], settings: Settings, until: float) -> None:
    while (now := time.monotonic()) < until:
        for direction in directions:
            direction.receive(settings, now)
            direction.deliver(now)
        time.sleep(BATCH_SECONDS)
        due = min([until] + [direction.under_way[0][0] for direction in directions if direction.under_way])
        select.select([direction.source for direction in directions], [], [], max(0, due - time.monotonic()))


def main() -> None:
    office, site, folder = create_device(sys.argv[1]), create_device(sys.argv[2]), Path(sys.argv[3])
    firewall, free_ports = Firewall(), frozenset(map(int, sys.argv[4:]))
    directions = [Direction(office, site, firewall, free_ports), Direction(site, office, firewall, free_ports)]
    while True:
        is_requested = (folder / "requested").exists()
        (folder / "bytes.new").write_text(f"{directions[0].carried} {directions[1].carried}\n")
        (folder / "bytes.new").replace(folder / "bytes")
        if is_requested:
            (folder / "requested").replace(folder / "settings")
        carry(directions, Settings.read(folder / "settings"), time.monotonic() + FILE_INTERVAL_SECONDS)


if __name__ == "__main__":
    main()
