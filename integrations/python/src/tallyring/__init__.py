"""A client for Tallyring: batched, exactly-once increments and queries over REST."""

import pkgutil

from ._attributes import AttributesResult, AttributeUpdate
from ._client import AsyncClient, Client
from ._model import Increment, Outcome, TallyringError
from ._queries import Badge, Result, Row
from ._quota import Limit, QuotaResult

# Keeps generated gRPC stubs, which are in tallyring.v1, importable from another directory.
__path__ = pkgutil.extend_path(__path__, __name__)

__all__ = [
    "AsyncClient",
    "AttributeUpdate",
    "AttributesResult",
    "Badge",
    "Client",
    "Increment",
    "Limit",
    "Outcome",
    "QuotaResult",
    "Result",
    "Row",
    "TallyringError",
]
