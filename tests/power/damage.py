"""Damage on a node's disk, for the leader to heal: while it is healed power may fail as well."""
import contextlib
import os
import shutil
import sqlite3
import tempfile


def flip(path, at):
    with open(path, "r+b") as file:
        file.seek(at)
        byte = file.read(1)[0]
        file.seek(at)
        file.write(bytes([byte ^ 1]))


def newest_recorded_snapshot(place):
    """Returns (term, index) or None. Reads a copy, because opening the database would empty its write-ahead log."""
    with tempfile.TemporaryDirectory() as copy:
        for name in {"raft.db", "raft.db-wal"}.intersection(os.listdir(place)):
            shutil.copy(os.path.join(place, name), copy)
        with contextlib.closing(sqlite3.connect(os.path.join(copy, "raft.db"))) as database:
            return database.execute("SELECT term, idx FROM snapshot ORDER BY idx DESC").fetchone()


def damage_snapshot(place, chance):
    """Flips a bit in the snapshot that the node starts from. Returns False if there is none.

    A cut can leave a newer file that the database does not record. The node ignores that file and needs no repair,
    so its corruption would be mistaken for an effect of the next cut.
    """
    snapshot = newest_recorded_snapshot(place)
    if snapshot is None:
        return False
    path = os.path.join(place, "snapshots", "snap-%016x-%016x.rks" % snapshot)
    flip(path, chance.randrange(os.path.getsize(path)))
    return True


def damage_entry(place, chance):
    """One bit of one entry of the log; False: the log is empty."""
    database = sqlite3.connect(os.path.join(place, "raft.db"))
    try:
        rows = database.execute("SELECT idx FROM log").fetchall()
        if not rows:
            return False
        index = chance.choice(rows)[0]
        frame = bytearray(database.execute("SELECT frame FROM log WHERE idx = ?", (index,)).fetchone()[0])
        frame[chance.randrange(len(frame))] ^= 1
        database.execute("UPDATE log SET frame = ? WHERE idx = ?", (bytes(frame), index))
        database.commit()
    finally:
        database.close()
    return True


def damage(place, chance, told):
    """True: something is damaged now."""
    if not os.path.exists(os.path.join(place, "raft.db")):
        return False
    for what, hurt in chance.sample((("a snapshot", damage_snapshot), ("an entry", damage_entry)), 2):
        if hurt(place, chance):
            told["damaged before a start: " + what] += 1
            return True
    return False


def read_tree(path):
    """What write_image() wrote, and what has become of it."""
    image = {}
    for entry in os.scandir(path):
        if entry.is_dir():
            image[entry.name] = read_tree(entry.path)
        elif entry.name not in ("LOCK", "ballast"):
            with open(entry.path, "rb") as file:
                image[entry.name] = file.read()
    return image


def snapshot_in(image, name):
    """Returns the bytes of a snapshot in the image of a node's disk, or None."""
    return image.get("var", {}).get("data", {}).get("snapshots", {}).get(name)
