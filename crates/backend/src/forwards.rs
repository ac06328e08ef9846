//! The public methods of `Backend` that one of its parts carries out. Programs that were written against a release call them.

use brigade_api::backend::kitchen::KitchenChanges;
use brigade_api::backend::overview::ComparedPage;
use brigade_protocol::Id;
use brigade_protocol::exchange::{ExchangeAnswer, ExchangeRequest};
use brigade_protocol::exchange::{ExchangeAnswer, ExchangeRequest};

use crate::kitchens::overview::OverviewQuery;
use crate::new_order::NewOrder;
use crate::routing::Choice;
use crate::store::{AuditEntry, Error, Holder, OrderRow, Registration, Store, TokenRow};
use crate::{
    Backend, CancelError, ChangeError, ExchangeError, NewToken, Options, OrderEdit, PlaceError, RegisterError,
    TokenError, Waiting,
};

impl Backend {
    pub fn options(&self) -> &Options {
        self.core.options()
    }

    pub fn store(&self) -> &Store {
        self.core.store()
    }

    /// Adds a kitchen, or updates its registration. Returns true if the kitchen is new.
    pub async fn register(&self, registration: Registration, entry: AuditEntry) -> Result<bool, Error> {
        self.kitchens.register(registration, entry).await
    }

    /// Like `register`, but first applies `changes` to the registration and to the kitchen's area and groups.
    pub async fn register_with(
        &self,
        registration: Registration,
        changes: KitchenChanges,
        entry: AuditEntry,
    ) -> Result<bool, RegisterError> {
        self.kitchens.register_with(registration, changes, entry).await
    }

    /// Estimates when and where an order would be ready. Stores nothing.
    pub async fn quote(&self, body: &NewOrder) -> Result<Choice, PlaceError> {
        self.routing.quote(body).await
    }

    /// Cancels an order on behalf of a caller. If the order does not exist or is not visible to the caller, stores the cancellation and
    /// fails with `Unknown`.
    pub async fn cancel_for(&self, caller: &Holder, order: &Id, entry: AuditEntry) -> Result<OrderRow, CancelError> {
        self.orders.cancel_for(caller, order, entry).await
    }

    /// Asks the order's kitchen to carry out an edit, and returns the order. An order that is waiting is edited by the keeper's next round.
    pub async fn edit_order(
        &self,
        row: &OrderRow,
        edit: OrderEdit,
        entry: AuditEntry,
    ) -> Result<OrderRow, ChangeError> {
        self.orders.edit_order(row, edit, entry).await
    }

    /// Places an order idempotently. Returns the row, and whether this call created it.
    pub async fn place(
        &self,
        id: Id,
        body: NewOrder,
        client: &str,
        entry: AuditEntry,
    ) -> Result<(OrderRow, bool), PlaceError> {
        self.orders.place(id, body, client, entry).await
    }

    /// Cancels an order immediately if it has not been started. Otherwise, asks its kitchen to cancel it.
    pub async fn cancel(&self, order: &Id, entry: AuditEntry) -> Result<OrderRow, CancelError> {
        self.orders.cancel(order, entry).await
    }

    /// Runs one round. Tests call this directly, with their own clock.
    pub async fn round(&self) -> Result<(), Error> {
        self.keeper.round().await
    }

    /// Deletes the data that is older than the configuration allows. Returns true if some of it is left for the next call.
    pub async fn prune(&self) -> Result<bool, Error> {
        self.housekeeping.prune().await
    }

    /// Performs one exchange: takes in the request and returns the response.
    pub async fn exchange(
        &self,
        kitchen: &Id,
        request: &ExchangeRequest,
        waiting: Waiting,
    ) -> Result<ExchangeAnswer, ExchangeError> {
        self.exchange.exchange(kitchen, request, waiting).await
    }

    /// Returns all kitchens with the figures of their last business days, as head office sees them.
    pub async fn compare_kitchens(&self, days: u64) -> Result<ComparedPage, Error> {
        let query = OverviewQuery { days: Some(days), ..OverviewQuery::default() };
        self.kitchens.list_overview(&query, usize::MAX, |_| true).await
    }

    /// Issues a token for a client or an operator. Returns its row and its secret. The secret is omitted if the request is a retry.
    pub async fn issue_token(
        &self,
        new: NewToken,
        entry: AuditEntry,
    ) -> Result<(TokenRow, Option<String>), TokenError> {
        self.tokens.issue_token(new, entry).await
    }

    /// Like `issue_token`, but limits an operator's token to the kitchens of a group.
    pub async fn issue_token_for_group(
        &self,
        new: NewToken,
        group: Option<Id>,
        entry: AuditEntry,
    ) -> Result<(TokenRow, Option<String>), TokenError> {
        self.tokens.issue_token_for_group(new, group, entry).await
    }

    /// Revokes a token. All instances reject a shop's or an operator's token immediately. Each instance closes the token's open streams once it is notified of the
    /// revocation.
    pub async fn revoke_token(&self, id: &Id, entry: AuditEntry) -> Result<TokenRow, TokenError> {
        self.tokens.revoke_token(id, entry).await
    }

    /// Issues a new token for a kitchen and revokes the previous ones.
    pub async fn renew_token(&self, kitchen: &Id, entry: AuditEntry) -> Result<String, TokenError> {
        self.tokens.renew_token(kitchen, entry).await
    }

    /// Sets a kitchen's token and revokes the previous ones. Setting the same token again changes nothing.
    pub async fn set_token(&self, kitchen: &Id, secret: &str, entry: AuditEntry) -> Result<(), TokenError> {
        self.tokens.set_token(kitchen, secret, entry).await
    }

    /// Stores an invitation's secret, and returns its token ID. Without `kitchen`, it admits any kitchen that is not registered yet.
    pub async fn invite_kitchen(&self, secret: &str, kitchen: Option<&Id>, life_ms: u64) -> Result<Id, TokenError> {
        self.tokens.invite_kitchen(secret, kitchen, life_ms).await
    }

    /// Does the periodic work once. An instance with background tasks only runs a round of the keeper.
    pub async fn tick(&self) -> Result<(), Error> {
        self.serverless.tick().await
    }
}
