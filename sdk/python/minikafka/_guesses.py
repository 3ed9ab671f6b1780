"""Makes a call that someone has guessed work, or leads to the right one."""

import functools
import inspect
import re
import warnings
from collections.abc import Callable
from difflib import SequenceMatcher
from typing import Any, TypeVar

__tracebackhide__ = True

Class = TypeVar("Class", bound=type)

USUAL_WORDS = {
    # Generated usual words: go test ./cmd/minikafka/packages -update
    "admin": ["config", "bootstrap"],
    "alter": ["config", "topics"],
    "assert": ["require", "expect"],
    "brokers": ["status", "bootstrap"],
    "committed": ["groups"],
    "config": ["topics"],
    "configure": ["config", "topics"],
    "consume": ["records"],
    "consumer": ["records", "groups", "bootstrap"],
    "create": ["topics"],
    "describe": ["partition", "status", "groups"],
    "down": ["shutdown", "crash", "close"],
    "election": ["elect"],
    "fail": ["fault", "crash"],
    "fetch": ["records"],
    "freeze": ["pause"],
    "inject": ["fault", "accident"],
    "isr": ["partition", "status"],
    "kill": ["crash"],
    "lag": ["groups"],
    "list": ["topics", "groups", "status"],
    "lost": ["audit"],
    "messages": ["records"],
    "metadata": ["partition", "status"],
    "missing": ["find", "audit"],
    "network": ["isolate", "split"],
    "offline": ["partition", "status"],
    "offsets": ["groups"],
    "producer": ["produce", "bootstrap"],
    "publish": ["produce"],
    "read": ["records"],
    "recover": ["restart"],
    "replicas": ["partition", "followers", "status"],
    "report": ["audit"],
    "revive": ["restart"],
    "send": ["produce"],
    "start": ["serve", "restart"],
    "stop": ["shutdown", "crash", "close"],
    "tail": ["records"],
    "topic": ["topics", "partition"],
    "unclean": ["elect", "config"],
    "unpause": ["resume"],
    "up": ["serve", "restart"],
    "values": ["records"],
    "write": ["produce"],
    # End of generated usual words.
}

# Other names of parameters. One applies if a method lacks it, but has one of the parameters that it stands for.
USUAL_PARAMETERS = {
    "config": ["configs"],
    "topic": ["topics", "name"],
    "num_brokers": ["brokers"],
    "num_partitions": ["partitions"],
    "replicas": ["replication_factor"],
    "replication": ["replication_factor"],
}

MOST_SUGGESTIONS = 4


def warn(message: str) -> None:
    """Show a warning, which no filter turns into an error."""
    with warnings.catch_warnings():
        warnings.simplefilter("always")
        warnings.warn(message, stacklevel=2)


def guiding(**parts: type) -> Callable[[Class], Class]:
    """Let a class explain unknown attributes and wrong arguments. parts are its methods that return other such classes."""

    def decorate(cls: Class) -> Class:
        for name, member in list(vars(cls).items()):
            if inspect.isfunction(member) and (name == "__init__" or not name.startswith("_")):
                setattr(cls, name, _checked(member))

        def unknown(self: object, name: str) -> Any:
            message = f"{cls.__name__!r} object has no attribute {name!r}"
            raise AttributeError(message if name.startswith("_") else message + _advice(self, name, parts))

        cls.__getattr__ = unknown  # type: ignore[attr-defined]
        return cls

    return decorate


def _checked(method: Callable[..., Any]) -> Callable[..., Any]:
    signature = inspect.signature(method)

    def meant(name: str, given: dict[str, Any]) -> str:
        others = [] if name in signature.parameters else USUAL_PARAMETERS.get(name, [])
        return next((other for other in others if other in signature.parameters and other not in given), name)

    @functools.wraps(method)
    def call(*args: Any, **given: Any) -> Any:
        keywords = {meant(name, given): value for name, value in given.items()}
        try:
            signature.bind(*args, **keywords)
        except TypeError as error:
            raise TypeError(f"minikafka: {error}. Call it like this:\n  {_usage(method.__qualname__, method)}") from None
        return method(*args, **keywords)

    return call


def _usage(name: str, member: object) -> str:
    if not inspect.isfunction(member):
        return name
    parameters = list(inspect.signature(member).parameters.values())[1:]
    plain = inspect.Signature([p.replace(annotation=p.empty) for p in parameters])
    about = (member.__doc__ or "").partition("\n")[0]
    return f"{name.removesuffix('.__init__')}{plain}  {about}".strip()


def _members(owner: object) -> dict[str, object]:
    return {name: inspect.getattr_static(owner, name) for name in dir(owner) if not name.startswith("_")}


def _advice(owner: object, guess: str, parts: dict[str, type]) -> str:
    own = _members(owner)
    members = dict(own)
    for method, part in parts.items():
        members.update({f"{method}(...).{name}": member for name, member in _members(part).items()})
    scores = {name: _likeness(guess, name) for name in members}
    best = sorted((name for name in members if scores[name] > 0), key=lambda name: -scores[name])[:MOST_SUGGESTIONS]
    suggestions = "".join(f"\n  {_usage(name, members[name])}" for name in best)
    return (f". You may mean:{suggestions}" if best else ".") + f"\nIt has: {', '.join(own)}"


def _words(name: str) -> list[str]:
    return [word.lower() for word in re.findall("[A-Z]?[a-z]+|[A-Z]+", name)]


def _likeness(guess: str, name: str) -> float:
    """Count the words of a guess that a name has, also nearly or under another word. Of equal names, the shorter wins."""
    words = _words(name)

    def has(word: str) -> bool:
        return any(SequenceMatcher(None, word, own).ratio() >= 0.8 for own in words)

    found = sum(1 if has(word) else 0.9 * any(map(has, USUAL_WORDS.get(word, []))) for word in _words(guess))
    return found - len(words) / 100
