"""Cooks two pizzas, and kills the leader while an arm is inside the oven.

Usage: demo.py BRIGADE
"""

import sys
import tempfile
from pathlib import Path

from cell import Cell, open_cell
from layout import is_in_oven

ORDERS = ("table-1", "table-2")


def cook_through_failover(cell: Cell) -> None:
    for order in ORDERS:
        cell.kitchen.place_order(order, ["margherita"])
    cell.wait_until("arm1 is in the oven", lambda: is_in_oven(cell.world.read_arm("arm1").pose))
    print(f"arm1 is in the oven. Killed the leader, node {cell.kill_leader()}")
    print(f"Node {cell.wait_until('another node leads', cell.find_leader)} has taken over")
    for order in ORDERS:
        wait_for_order(cell, order)
    print(f"{cell.world.packed_count} pizzas packed, {len(cell.world.contacts)} contacts")


def wait_for_order(cell: Cell, order: str) -> None:
    cell.wait_until(f"{order} is ready", lambda: cell.kitchen.get_order(order)["status"] == "READY")
    print(f"Order {order} is ready")


def main(program: str) -> None:
    with tempfile.TemporaryDirectory() as directory, open_cell(program, Path(directory)) as cell:
        print("Each node serves the kitchen's page:", *cell.urls)
        cook_through_failover(cell)


if __name__ == "__main__":
    main(sys.argv[1])
